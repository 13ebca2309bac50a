/** The view of locks and elections: their holders, their queues, and the wait graph. */
import type { Contender, ElectionState, LockState } from '../../../services/recipes/index.js';
import { contenderName, hasUnknownCandidates, hasUnknownWaiters } from '../../../services/recipes/inspect/contender.js';
import { describeOwner } from '../../../cli/render/sessions/owner.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { linkTo, type Query } from '../address.js';
import {
  Badge,
  Card,
  Empty,
  Filter,
  OwnerLink,
  PathLink,
  SessionLink,
  Table,
  useTruncatedList,
} from '../components.js';
import type { Column } from '../table.js';
import { quoteName } from './contender-name.js';
import { foundIn, SearchOutcome, useTreeSearch } from './tree-search.js';
import { WaitsCard } from './waits-card.js';

function Queue({ contenders, holds = false }: { readonly contenders: readonly Contender[]; readonly holds?: boolean }) {
  const [visible, moreButton] = useTruncatedList(contenders, 5);
  if (contenders.length === 0) return <span class="faint">none</span>;
  return (
    <div class="queue">
      {visible.map(({ owner, session, node, mode, ageMs, data }, index) => (
        <div class={holds ? 'contender holds' : 'contender'}>
          <p>
            {!holds && <span class="faint">{index + 1}. </span>}
            <OwnerLink owner={owner} />
            {quoteName({ data, owner })} {(mode === 'read' || mode === 'write') && <Badge>{mode}</Badge>}
          </p>
          <small>
            <SessionLink id={session} /> ·{' '}
            <a href={linkTo('znodes', { path: node })} title="Show its znode">
              {formatDurationMs(ageMs)}
            </a>
            {owner.declared?.job && ` · job ${owner.declared.job}`}
          </small>
        </div>
      ))}
      {moreButton}
    </div>
  );
}

const renderPathCell = ({ path, recipe, warnings }: Pick<ElectionState, 'path' | 'recipe' | 'warnings'>) => (
  <>
    <PathLink path={path} />
    <p>
      <small>{recipe}</small>
    </p>
    {warnings.map((text) => (
      <p class="cause">{text}</p>
    ))}
  </>
);

const PATH_COLUMN: Column<Parameters<typeof renderPathCell>[0]> = {
  value: ({ path, recipe }) => `${path} ${recipe}`,
  render: renderPathCell,
};

const describeContenders = (contenders: readonly Contender[]): string =>
  contenders
    .map(({ owner, data, session }) => [describeOwner(owner), contenderName({ data, owner }), session].join(' '))
    .join(' ');

const Unknown = () => <span class="faint">unknown</span>;

const holdersColumn = <Row extends Pick<LockState, 'changing'>>(
  holdersOf: (row: Row) => readonly Contender[],
): Column<Row> => ({
  value: (row) => describeContenders(holdersOf(row)),
  render: (row) => (row.changing ? <Unknown /> : <Queue holds contenders={holdersOf(row)} />),
});

/** Returns a column that sorts by the length of a queue. */
const queueColumn = <Row,>(
  queueOf: (row: Row) => readonly Contender[],
  isUnknown: (row: Row) => boolean,
): Column<Row> => ({
  value: (row) => describeContenders(queueOf(row)),
  sortBy: (row) => queueOf(row).length,
  render: (row) => (isUnknown(row) ? <Unknown /> : <Queue contenders={queueOf(row)} />),
});

const LockTable = ({ locks }: { readonly locks: readonly LockState[] }) => (
  <Table<LockState>
    rows={locks}
    empty={
      <Empty command="zkd lock run /locks/demo -- sleep 60">
        No client holds or waits for a lock here. To acquire one, run:
      </Empty>
    }
    keyOf={({ path, recipe }) => `${path} ${recipe}`}
    columns={{
      Lock: PATH_COLUMN,
      Holder: holdersColumn(({ holders }) => holders),
      Waiting: queueColumn(({ waiters }) => waiters, hasUnknownWaiters),
    }}
  />
);

const MissingPath = () => <Empty>This znode does not exist. If it is the path of a lock, that lock is free.</Empty>;

const ElectionTable = ({ elections }: { readonly elections: readonly ElectionState[] }) => (
  <Table<ElectionState>
    rows={elections}
    empty={
      <Empty command="zkd leader run /leaders/demo -- sleep 60">No elections were found. To start one, run:</Empty>
    }
    keyOf={({ path, recipe }) => `${path} ${recipe}`}
    columns={{
      Election: PATH_COLUMN,
      Leader: holdersColumn(({ leader }) => (leader ? [leader] : [])),
      Candidates: queueColumn(({ candidates }) => candidates, hasUnknownCandidates),
    }}
  />
);

export function Locks({ query: { path } }: { readonly query: Query }) {
  const locks = useTreeSearch('locks', path ?? '/');
  const leaders = useTreeSearch('leaders', path ?? '/');
  const lockPaths = new Set(foundIn(locks.feed.data)?.locks.map((lock) => lock.path));
  const isListedAsLock = (election: ElectionState): boolean => lockPaths.has(election.path);
  return (
    <div class="stack queues">
      <Filter view="locks" text={path} />
      <WaitsCard selected={locks} path={path ?? '/'} />
      <Card title="Locks" feed={locks.feed}>
        {(search) => (
          <SearchOutcome search={search} onRequest={locks.request}>
            {(data) => (data.isMissing ? <MissingPath /> : <LockTable locks={data.locks} />)}
          </SearchOutcome>
        )}
      </Card>
      <Card title="Leaders" feed={leaders.feed}>
        {(search) => (
          <SearchOutcome search={search} onRequest={leaders.request}>
            {(elections) => (
              <>
                {elections.some(isListedAsLock) && (
                  <p class="summary">
                    Some recipes use the same znodes for locks and for elections, so their paths are in both lists.
                  </p>
                )}
                <ElectionTable elections={elections} />
              </>
            )}
          </SearchOutcome>
        )}
      </Card>
    </div>
  );
}
