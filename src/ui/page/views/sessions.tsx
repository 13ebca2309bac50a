/** The view of sessions, each with its container and its ephemeral znodes. The web UI's own sessions are left out. */
import { shortenImage } from '../../../cli/render/common/image-column.js';
import { describeOwner } from '../../../cli/render/sessions/owner.js';
import type { Contender, ElectionState, LockState } from '../../../services/recipes/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { urlDecodePath } from '../../../runtime/text/url-decode.js';
import type { DataOf } from '../../protocol.js';
import { linkTo, type Query } from '../address.js';
import { currentDataOf, useFeed } from '../live.js';
import {
  Badge,
  Card,
  Empty,
  Filter,
  numberColumn,
  OwnerLink,
  PathLink,
  SessionLink,
  Table,
  useTruncatedList,
  type Tone,
} from '../components.js';
import { foundIn } from './tree-search.js';

/** The role of each contender in its lock or election, by the path of its znode. */
type Roles = ReadonlyMap<string, { readonly label: string; readonly tone: Tone; readonly path: string }>;

function rolesIn(locks: readonly LockState[], elections: readonly ElectionState[]): Roles {
  const toEntries = (contenders: readonly Contender[], label: string, tone: Tone, path: string) =>
    contenders.map(({ node }) => [node, { label, tone, path }] as const);
  const lockRoles = locks.flatMap(({ path, holders, waiters }) => [
    ...toEntries(holders, 'holds', 'good', path),
    ...toEntries(waiters, 'waits for', 'warn', path),
  ]);
  const electionRoles = elections.flatMap(({ path, leader, candidates }) => [
    ...toEntries(leader ? [leader] : [], 'leads', 'accent', path),
    ...toEntries(candidates, 'candidate', 'plain', path),
  ]);
  // The last entry for a path wins, so a queue that could be a lock or an election counts as a lock.
  return new Map([...lockRoles, ...electionRoles].reverse());
}

function EphemeralPaths({ paths, roles }: { readonly paths: readonly string[]; readonly roles: Roles }) {
  const [visible, moreButton] = useTruncatedList(paths, 5);
  const renderPath = (path: string) => {
    const role = roles.get(path);
    return (
      <p class="holding">
        <Badge tone={role?.tone ?? 'plain'}>{role?.label ?? 'znode'}</Badge>
        {role ? (
          <a class="mono" href={linkTo('locks', { path: role.path })}>
            {role.path}
          </a>
        ) : (
          <PathLink path={path} />
        )}
      </p>
    );
  };
  if (paths.length === 0) return <span class="faint">nothing</span>;
  return (
    <>
      {visible.map(renderPath)}
      {moreButton}
    </>
  );
}

type Session = DataOf<'sessions'>[number];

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

export function Sessions({ query: { id, container } }: { readonly query: Query }) {
  const locks = currentDataOf(useFeed('locks', '/'));
  const leaders = currentDataOf(useFeed('leaders', '/'));
  const roles = rolesIn(foundIn(locks)?.locks ?? [], foundIn(leaders) ?? []);
  const isSelected = (session: Session): boolean => {
    const matchesId = id === undefined || id === session.id;
    const matchesContainer = container === undefined || container === session.owner.container?.name;
    return matchesId && matchesContainer;
  };
  return (
    <>
      <Filter view="sessions" text={id ?? container} />
      {locks?.state === 'skipped' && (
        <p class="view-filter">
          The tree is large, so this view does not show which of these znodes are{' '}
          <a href={linkTo('locks')}>locks or leaders</a>.
        </p>
      )}
      <Card title="Sessions" feed={useFeed('sessions')}>
        {(all) => (
          <Table<Session>
            rows={all.filter(isSelected)}
            empty={
              <Empty>
                The servers list no {(id ?? container) ? 'such' : 'other'} session. A client appears here as soon as it
                connects.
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
                value: ({ paths }) =>
                  paths?.map((path) => `${roles.get(path)?.label ?? ''} ${urlDecodePath(path)}`).join(' '),
                sortBy: ({ paths }) => paths?.length,
                render: ({ paths }) => (paths ? <EphemeralPaths paths={paths} roles={roles} /> : 'unknown'),
              },
            }}
          />
        )}
      </Card>
    </>
  );
}
