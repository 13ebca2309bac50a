/** Sessions in a row, with an arrow from each waiter to its holder. Deadlocks come first. */
import { describeOwner } from '../../../cli/render/owner.js';
import type { DataOf } from '../../protocol.js';
import { linkTo } from '../address.js';
import { Alert } from '../parts.js';

const MOST = 24;
const STEP = 216;
const WIDTH = 176;
const HALF_HEIGHT = 23;

const cut = (text: string, most: number): string => (text.length > most ? `${text.slice(0, most - 1)}…` : text);

export function WaitGraph({ locks, graph: { edges, deadlocks } }: DataOf<'locks'>) {
  const names = new Map(
    locks
      .flatMap(({ holders, waiters }) => [...holders, ...waiters])
      .map(({ session, owner }) => [session, owner.container?.name ?? describeOwner(owner)]),
  );
  const all = [...new Set([...deadlocks.flat(), ...edges.flatMap(({ holder, waiter }) => [holder, waiter])])];
  const sessions = all.slice(0, MOST);
  const middle = (session: string): number => (sessions.indexOf(session) + 0.5) * STEP;
  const areStuck = (...some: string[]): boolean => deadlocks.some((cycle) => some.every((one) => cycle.includes(one)));
  const arcs = edges
    .filter(({ waiter, holder }) => sessions.includes(waiter) && sessions.includes(holder))
    .map((edge) => {
      const from = middle(edge.waiter);
      const to = middle(edge.holder);
      // Arrows to the left run above the row, the others below it.
      const side = Math.sign(to - from);
      const span = Math.min(Math.abs(to - from) / STEP, 4);
      const inset = side * (60 - 20 * span);
      return { ...edge, from: from + inset, to: to - inset, side, far: side * (HALF_HEIGHT + 6 + 26 * span) };
    });
  const top = Math.min(-HALF_HEIGHT, ...arcs.map(({ far }) => far)) - 32;
  const bottom = Math.max(HALF_HEIGHT, ...arcs.map(({ far }) => far)) + 32;
  return (
    <>
      {deadlocks.map((cycle) => (
        <Alert
          message={`Deadlock: ${cycle.map((one) => names.get(one)).join(' and ')} wait for each other. End one of them, or break a lock.`}
          suggestions={[]}
        />
      ))}
      <div class="graph">
        <svg
          width={sessions.length * STEP}
          height={bottom - top}
          viewBox={`0 ${top} ${sessions.length * STEP} ${bottom - top}`}
        >
          {arcs.map(({ waiter, holder, lock, from, to, side, far }) => (
            <a href={linkTo('locks', { path: lock })} class={areStuck(waiter, holder) ? 'edge stuck' : 'edge'}>
              <path
                d={`M${from} ${side * HALF_HEIGHT} V${far - side * 10} q0 ${side * 10} ${side * 10} ${side * 10} H${to - side * 10} q${side * 10} 0 ${side * 10} ${-side * 10} V${side * (HALF_HEIGHT + 2)} m-5 ${side * 7} l5 ${-side * 7} l5 ${side * 7}`}
              />
              <text x={(from + to) / 2} y={far + side * 11 + 4}>
                {cut(lock, 28)}
              </text>
            </a>
          ))}
          {sessions.map((id) => (
            <a href={linkTo('sessions', { id })} class={areStuck(id) ? 'box stuck' : 'box'}>
              <rect x={middle(id) - WIDTH / 2} y={-HALF_HEIGHT} width={WIDTH} height={2 * HALF_HEIGHT} rx="8" />
              <text x={middle(id)} y="-3">
                {cut(names.get(id) ?? '', 22)}
              </text>
              <text class="id" x={middle(id)} y="13">
                {id}
              </text>
            </a>
          ))}
        </svg>
      </div>
      {all.length > MOST && (
        <p class="notice warn">
          These are {MOST} of {all.length} sessions. The command lists all.
        </p>
      )}
    </>
  );
}
