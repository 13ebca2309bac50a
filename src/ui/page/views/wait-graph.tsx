/** The wait graph: a row of sessions, with an arrow from each waiter to its holder. Deadlocked sessions come first. */
import { describeOwner } from '../../../cli/render/owner.js';
import type { DataOf } from '../../protocol.js';
import { linkTo } from '../address.js';
import { Alert } from '../components.js';

const MAX_SESSIONS = 24;
const BOX_SPACING = 216;
const BOX_WIDTH = 176;
const BOX_HALF_HEIGHT = 23;

const truncate = (text: string, maxLength: number): string =>
  text.length > maxLength ? `${text.slice(0, maxLength - 1)}…` : text;

interface Arrow {
  readonly fromX: number;
  readonly toX: number;
  /** -1 for an arrow to the left, which runs above the row, and 1 for an arrow to the right, which runs below it. */
  readonly side: number;
  /** The y coordinate of the arrow's horizontal part. Longer arrows run farther from the row. */
  readonly lineY: number;
}

/** Lays out an arrow between the centers of two boxes. */
function layOutArrow(fromX: number, toX: number): Arrow {
  const side = Math.sign(toX - fromX);
  const span = Math.min(Math.abs(toX - fromX) / BOX_SPACING, 4);
  const inset = side * (60 - 20 * span);
  return { fromX: fromX + inset, toX: toX - inset, side, lineY: side * (BOX_HALF_HEIGHT + 6 + 26 * span) };
}

/** Returns the SVG path of an arrow with rounded corners. */
function svgPathOf({ fromX, toX, side, lineY }: Arrow): string {
  const radius = side * 10;
  const headLength = side * 7;
  const start = `M${fromX} ${side * BOX_HALF_HEIGHT} V${lineY - radius} q0 ${radius} ${radius} ${radius}`;
  const end = `H${toX - radius} q${radius} 0 ${radius} ${-radius} V${side * (BOX_HALF_HEIGHT + 2)}`;
  const head = `m-5 ${headLength} l5 ${-headLength} l5 ${headLength}`;
  return `${start} ${end} ${head}`;
}

interface LockArrowProps {
  readonly lock: string;
  readonly arrow: Arrow;
  readonly isDeadlocked: boolean;
}

const LockArrow = ({ lock, arrow, isDeadlocked }: LockArrowProps) => (
  <a href={linkTo('locks', { path: lock })} class={isDeadlocked ? 'edge stuck' : 'edge'}>
    <path d={svgPathOf(arrow)} />
    <text x={(arrow.fromX + arrow.toX) / 2} y={arrow.lineY + arrow.side * 11 + 4}>
      {truncate(lock, 28)}
    </text>
  </a>
);

interface SessionBoxProps {
  readonly id: string;
  readonly name: string;
  readonly centerX: number;
  readonly isDeadlocked: boolean;
}

const SessionBox = ({ id, name, centerX, isDeadlocked }: SessionBoxProps) => (
  <a href={linkTo('sessions', { id })} class={isDeadlocked ? 'box stuck' : 'box'}>
    <rect x={centerX - BOX_WIDTH / 2} y={-BOX_HALF_HEIGHT} width={BOX_WIDTH} height={2 * BOX_HALF_HEIGHT} rx="8" />
    <text x={centerX} y="-3">
      {truncate(name, 22)}
    </text>
    <text class="id" x={centerX} y="13">
      {id}
    </text>
  </a>
);

export function WaitGraph({ locks, graph: { edges, deadlocks } }: DataOf<'locks'>) {
  const contenders = locks.flatMap(({ holders, waiters }) => [...holders, ...waiters]);
  const names = new Map(
    contenders.map(({ session, owner }) => [session, owner.container?.name ?? describeOwner(owner)]),
  );
  const nameOf = (id: string): string => names.get(id) ?? '';
  const allSessions = [...new Set([...deadlocks.flat(), ...edges.flatMap(({ holder, waiter }) => [holder, waiter])])];
  const sessions = allSessions.slice(0, MAX_SESSIONS);
  const centerOf = (id: string): number => (sessions.indexOf(id) + 0.5) * BOX_SPACING;
  const areDeadlocked = (...ids: string[]): boolean => deadlocks.some((cycle) => ids.every((id) => cycle.includes(id)));
  const visibleEdges = edges
    .filter(({ waiter, holder }) => sessions.includes(waiter) && sessions.includes(holder))
    .map((edge) => ({ ...edge, arrow: layOutArrow(centerOf(edge.waiter), centerOf(edge.holder)) }));
  const lineYs = visibleEdges.map(({ arrow }) => arrow.lineY);
  const top = Math.min(-BOX_HALF_HEIGHT, ...lineYs) - 32;
  const bottom = Math.max(BOX_HALF_HEIGHT, ...lineYs) + 32;
  const width = sessions.length * BOX_SPACING;
  return (
    <>
      {deadlocks.map((cycle) => (
        <Alert
          message={`Deadlock: ${cycle.map(nameOf).join(' and ')} wait for each other. Stop one of them, or break a lock.`}
          suggestions={[]}
        />
      ))}
      <div class="graph">
        <svg width={width} height={bottom - top} viewBox={`0 ${top} ${width} ${bottom - top}`}>
          {visibleEdges.map(({ waiter, holder, lock, arrow }) => (
            <LockArrow lock={lock} arrow={arrow} isDeadlocked={areDeadlocked(waiter, holder)} />
          ))}
          {sessions.map((id) => (
            <SessionBox id={id} name={nameOf(id)} centerX={centerOf(id)} isDeadlocked={areDeadlocked(id)} />
          ))}
        </svg>
      </div>
      {allSessions.length > MAX_SESSIONS && (
        <p class="notice warn">
          Showing {MAX_SESSIONS} of {allSessions.length} sessions. Run the command above to list all of them.
        </p>
      )}
    </>
  );
}
