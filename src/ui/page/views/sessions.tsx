/** The view of sessions, each with its container and its ephemeral znodes. The web UI's own sessions are left out. */
import { shortenImage } from '../../../cli/render/common/image-column.js';
import { describeOwner } from '../../../cli/render/sessions/owner.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import type { DataOf } from '../../protocol.js';
import { linkTo, type Query } from '../address.js';
import { currentDataOf, useFeed } from '../live.js';
import { Badge, Card, Empty, Filter, numberColumn, OwnerLink, SessionLink, Table } from '../components.js';
import { describeHolding, Holdings, holdsOrLeads, indexContenders, listHoldings, type Holding } from './holdings.js';
import { foundIn } from './tree-search.js';

type Session = DataOf<'sessions'>[number];
type Row = Session & { readonly holdings: readonly Holding[] | null };

const renderSessionCell = ({ id, address }: Session) => (
  <>
    <SessionLink id={id} />
    <p>
      <small>{address}</small>
    </p>
  </>
);

const renderOwnerCell = ({ owner, containerGone }: Session) => (
  <>
    <OwnerLink owner={owner} /> {containerGone && <Badge tone="bad">container gone</Badge>}{' '}
    <p>
      <small>
        {shortenImage(owner.container?.image ?? '')}{' '}
        {owner.container?.service && (
          <a href={linkTo('services', { service: owner.container.service })}>· view service</a>
        )}
      </small>
    </p>
  </>
);

interface SessionTableProps {
  readonly sessions: readonly Session[];
  readonly contenders: ReadonlyMap<string, Holding>;
  readonly isFiltered: boolean;
}

function SessionTable({ sessions, contenders, isFiltered }: SessionTableProps) {
  const toRow = (session: Session): Row => ({
    ...session,
    holdings: session.paths ? listHoldings(session.paths, contenders) : null,
  });
  const { holders = [], others = [] } = Object.groupBy(sessions.map(toRow), ({ holdings }) =>
    holdings?.some(holdsOrLeads) ? 'holders' : 'others',
  );
  return (
    <Table<Row>
      rows={[...holders, ...others]}
      minRows={holders.length}
      empty={
        <Empty>
          The servers list no {isFiltered ? 'such' : 'other'} session. A client appears here as soon as it connects.
        </Empty>
      }
      keyOf={(session) => session.id}
      columns={{
        Session: {
          value: (session) => `${session.id} ${session.address ?? ''}`,
          sortBy: (session) => BigInt(session.id),
          render: renderSessionCell,
        },
        Owner: {
          value: ({ owner }) => `${describeOwner(owner)} ${owner.container?.image ?? ''}`,
          render: renderOwnerCell,
        },
        Member: ({ member }) => member,
        Timeout: numberColumn(({ timeoutMs }) => timeoutMs ?? null, formatDurationMs),
        Holds: {
          value: ({ holdings }) => holdings?.map(describeHolding).join(' '),
          sortBy: ({ holdings }) => holdings?.length,
          render: ({ holdings }) => (holdings ? <Holdings holdings={holdings} /> : 'unknown'),
        },
      }}
    />
  );
}

export function Sessions({ query: { id, container } }: { readonly query: Query }) {
  const locks = currentDataOf(useFeed('locks', '/'));
  const leaders = currentDataOf(useFeed('leaders', '/'));
  const selection = id ?? container;
  const contenders = indexContenders(foundIn(locks)?.locks ?? [], foundIn(leaders) ?? []);
  const isSelected = (session: Session): boolean => {
    const matchesId = id === undefined || id === session.id;
    const matchesContainer = container === undefined || container === session.owner.container?.name;
    return matchesId && matchesContainer;
  };
  return (
    <>
      <Filter view="sessions" text={selection} />
      {locks?.state === 'skipped' && (
        <p class="view-filter">
          The tree is large, so this view does not show which of these znodes are{' '}
          <a href={linkTo('locks')}>locks or leaders</a>.
        </p>
      )}
      <Card title="Sessions" feed={useFeed('sessions')}>
        {(all) => (
          <SessionTable
            sessions={all.filter(isSelected)}
            contenders={contenders}
            isFiltered={selection !== undefined}
          />
        )}
      </Card>
    </>
  );
}
