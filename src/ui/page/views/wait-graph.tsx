/**
 * The wait graph. Each row has holders on the left, and the queues that wait for them on the right. An arrow in the
 * margin leads from a holder that is waiting itself to the holder that it waits for. Deadlocks come first.
 */
import type { Contender, LockState } from '../../../services/recipes/index.js';
import { contenderName, shortenName } from '../../../services/recipes/inspect/contender.js';
import { describeOwner } from '../../../cli/render/sessions/owner.js';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import type { DataOf } from '../../protocol.js';
import { linkTo } from '../address.js';
import { Alert, useTruncatedList } from '../components.js';
import { formatList } from '../../../runtime/text/plural.js';
import { groupByHolders, layOutArrows, type Arrow, type GraphRow } from './wait-graph-layout.js';

export type Locks = Omit<Extract<DataOf<'locks'>, { state: 'found' }>['found'], 'isMissing'>;

const MAX_ROWS = 12;
const MAX_BOXES = 30;
const LANE_WIDTH_PX = 14;

/** Returns the name that a contender gives itself, or else that of its container or process. */
function nameOf(contender: Contender): string {
  const { owner } = contender;
  const name = contenderName(contender);
  if (name !== null) return escapeLine(shortenName(name));
  return escapeLine(owner.container?.name ?? describeOwner({ ...owner, cause: null }));
}

export function DeadlockAlerts({ locks, deadlocks }: Locks) {
  const describe = (cycle: readonly string[]): string => {
    const waits = locks.flatMap(({ path, holders, waiters }) => {
      const involved = [...holders, ...waiters].filter(({ session }) => cycle.includes(session ?? ''));
      // A session that waits only for its own threads is not deadlocked at this lock.
      if (new Set(involved.map(({ session }) => session)).size < 2) return [];
      return involved.filter(({ position }) => position > 0).map((waiter) => ({ path, waiter }));
    });
    const names = new Map(waits.map(({ waiter }) => [waiter.session, nameOf(waiter)]));
    const paths = new Set(waits.map(({ path }) => escapeLine(path)));
    const outerCommand = names.size === 1 ? ['the command that runs it'] : [];
    const sessions = formatList([...names.values(), ...outerCommand]);
    return `Deadlock: ${sessions} wait for each other at ${formatList(paths)}. Stop one of them, or break a lock.`;
  };
  return (
    <>
      {deadlocks.map((cycle) => (
        <Alert message={describe(cycle)} suggestions={[]} />
      ))}
    </>
  );
}

interface BoxesProps {
  readonly contenders: readonly Contender[];
  readonly deadlocked: ReadonlySet<string | null>;
  readonly label: string;
}

function Boxes({ contenders, deadlocked, label }: BoxesProps) {
  const [visible, moreButton] = useTruncatedList(contenders, MAX_BOXES);
  const renderBox = (contender: Contender) => {
    const { session, node, position, owner } = contender;
    return (
      <li key={node}>
        <a
          class={deadlocked.has(session) ? 'box stuck' : 'box'}
          href={session === null ? linkTo('znodes', { path: node }) : linkTo('sessions', { id: session })}
          title={`${nameOf(contender)}\n${describeOwner(owner)}`}
        >
          <b>
            {position > 0 && <span class="position">{position} </span>}
            {nameOf(contender)}
          </b>
          <small class="mono">{session ?? 'no session'}</small>
        </a>
      </li>
    );
  };
  return (
    <ol aria-label={label}>
      {visible.map(renderBox)}
      {moreButton && <li>{moreButton}</li>}
    </ol>
  );
}

function LockQueue({ lock, deadlocked }: { readonly lock: LockState; readonly deadlocked: BoxesProps['deadlocked'] }) {
  const path = escapeLine(lock.path);
  return (
    <div class="waiting">
      <a class="edge mono" href={linkTo('locks', { path: lock.path })} title={path}>
        {path}
      </a>
      <Boxes contenders={lock.waiters} deadlocked={deadlocked} label={`Waiting for ${path}`} />
    </div>
  );
}

function MarginArrow({ from, to, lane, isDeadlocked }: Arrow) {
  const style = {
    gridRow: `${Math.min(from, to) + 1} / ${Math.max(from, to) + 1}`,
    width: `${(lane + 1) * LANE_WIDTH_PX}px`,
  };
  return <i class={`arrow ${to < from ? 'up' : 'down'} ${isDeadlocked ? 'stuck' : ''}`} style={style} />;
}

export function WaitGraph({ locks, deadlocks }: Locks) {
  const deadlocked = new Set<string | null>(deadlocks.flat());
  const [rows, moreButton] = useTruncatedList(groupByHolders(locks, deadlocked), MAX_ROWS);
  const renderRow = (row: GraphRow, index: number) => (
    <div class="graph-row" key={row.key}>
      <div class="holders" style={{ gridRow: index + 1 }}>
        <Boxes contenders={row.holders} deadlocked={deadlocked} label="Holders" />
      </div>
      <div class="waits" style={{ gridRow: index + 1 }}>
        {row.locks.map((lock) => (
          <LockQueue lock={lock} deadlocked={deadlocked} />
        ))}
      </div>
    </div>
  );
  return (
    <>
      <DeadlockAlerts locks={locks} deadlocks={deadlocks} />
      <div class="graph">
        {rows.map(renderRow)}
        {layOutArrows(rows, deadlocks).map((arrow) => (
          <MarginArrow {...arrow} />
        ))}
      </div>
      {moreButton}
    </>
  );
}
