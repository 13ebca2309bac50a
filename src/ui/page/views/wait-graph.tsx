/** Sessions in a row, with an arrow from each waiter to its holder. Deadlocks come first. */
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

export function WaitGraph({ locks, graph: { edges, deadlocks } }: DataOf<'locks'>) {
  const names = new Map(
    locks
      .flatMap(({ holders, waiters }) => [...holders, ...waiters])
      .map(({ session, owner }) => [session, owner.container?.name ?? describeOwner(owner)]),
  );
  const all = [...new Set([...deadlocks.flat(), ...edges.flatMap(({ holder, waiter }) => [holder, waiter])])];
  const sessions = all.slice(0, MAX_SESSIONS);
  const centerOf = (session: string): number => (sessions.indexOf(session) + 0.5) * BOX_SPACING;
  const areDeadlocked = (...ids: string[]): boolean =>
    deadlocks.some((cycle) => ids.every((member) => cycle.includes(member)));
  const arcs = edges
    .filter(({ waiter, holder }) => sessions.includes(waiter) && sessions.includes(holder))
    .map((edge) => {
      const from = centerOf(edge.waiter);
      const to = centerOf(edge.holder);
      // Arrows to the left run above the row, the others below it.
      const side = Math.sign(to - from);
      const span = Math.min(Math.abs(to - from) / BOX_SPACING, 4);
      const inset = side * (60 - 20 * span);
      return { ...edge, from: from + inset, to: to - inset, side, far: side * (BOX_HALF_HEIGHT + 6 + 26 * span) };
    });
  const top = Math.min(-BOX_HALF_HEIGHT, ...arcs.map(({ far }) => far)) - 32;
  const bottom = Math.max(BOX_HALF_HEIGHT, ...arcs.map(({ far }) => far)) + 32;
  return (
    <>
      {deadlocks.map((cycle) => (
        <Alert
          message={`Deadlock: ${cycle.map((member) => names.get(member)).join(' and ')} wait for each other. End one of them, or break a lock.`}
          suggestions={[]}
        />
      ))}
      <div class="graph">
        <svg
          width={sessions.length * BOX_SPACING}
          height={bottom - top}
          viewBox={`0 ${top} ${sessions.length * BOX_SPACING} ${bottom - top}`}
        >
          {arcs.map(({ waiter, holder, lock, from, to, side, far }) => (
            <a href={linkTo('locks', { path: lock })} class={areDeadlocked(waiter, holder) ? 'edge stuck' : 'edge'}>
              <path
                d={`M${from} ${side * BOX_HALF_HEIGHT} V${far - side * 10} q0 ${side * 10} ${side * 10} ${side * 10} H${to - side * 10} q${side * 10} 0 ${side * 10} ${-side * 10} V${side * (BOX_HALF_HEIGHT + 2)} m-5 ${side * 7} l5 ${-side * 7} l5 ${side * 7}`}
              />
              <text x={(from + to) / 2} y={far + side * 11 + 4}>
                {truncate(lock, 28)}
              </text>
            </a>
          ))}
          {sessions.map((id) => (
            <a href={linkTo('sessions', { id })} class={areDeadlocked(id) ? 'box stuck' : 'box'}>
              <rect
                x={centerOf(id) - BOX_WIDTH / 2}
                y={-BOX_HALF_HEIGHT}
                width={BOX_WIDTH}
                height={2 * BOX_HALF_HEIGHT}
                rx="8"
              />
              <text x={centerOf(id)} y="-3">
                {truncate(names.get(id) ?? '', 22)}
              </text>
              <text class="id" x={centerOf(id)} y="13">
                {id}
              </text>
            </a>
          ))}
        </svg>
      </div>
      {all.length > MAX_SESSIONS && (
        <p class="notice warn">
          These are {MAX_SESSIONS} of {all.length} sessions. The command lists all.
        </p>
      )}
    </>
  );
}
