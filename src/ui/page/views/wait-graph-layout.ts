/** Arranges the rows and the arrows of the wait graph. Pure. */
import type { Contender, LockState } from '../../../services/recipes/index.js';

/** The locks that have the same holders, and for which somebody waits. */
export interface GraphRow {
  readonly key: string;
  readonly holders: readonly Contender[];
  readonly locks: readonly LockState[];
}

/** An arrow between two rows, which are identified by their indexes. */
export interface Arrow {
  readonly from: number;
  readonly to: number;
  /** Arrows that pass the same rows run in different lanes. Lane 0 is next to the rows. */
  readonly lane: number;
  readonly isDeadlocked: boolean;
}

const MAX_LANES = 8;

export function groupByHolders(locks: readonly LockState[], deadlocked: ReadonlySet<string | null>): GraphRow[] {
  const rows = new Map<string, GraphRow>();
  for (const lock of locks) {
    if (lock.waiters.length === 0) continue;
    const holderIds = lock.holders.map(({ session, node }) => session ?? node);
    const key = holderIds.sort().join() || lock.path;
    rows.set(key, { key, holders: lock.holders, locks: [...(rows.get(key)?.locks ?? []), lock] });
  }
  const isDeadlocked = ({ holders }: GraphRow): boolean => holders.some(({ session }) => deadlocked.has(session));
  return [...rows.values()].sort((a, b) => Number(isDeadlocked(b)) - Number(isDeadlocked(a)));
}

/** Returns the session of a waiter, and that of the zkd command which runs it and so waits too. */
const waitingSessionsOf = ({ session, owner }: Contender): string[] =>
  [session, owner.declared?.outerSession].filter((id) => id != null);

function findWaits(rows: readonly GraphRow[], deadlocks: readonly (readonly string[])[]): Omit<Arrow, 'lane'>[] {
  return rows.flatMap((target, to) => {
    const waiting = new Set(target.locks.flatMap(({ waiters }) => waiters.flatMap(waitingSessionsOf)));
    const cycle = deadlocks.find((sessions) => target.holders.some(({ session }) => sessions.includes(session ?? '')));
    return rows.flatMap(({ holders }, from) => {
      const sessions = holders.flatMap(({ session }) => session ?? []).filter((session) => waiting.has(session));
      if (from === to || sessions.length === 0) return [];
      return [{ from, to, isDeadlocked: sessions.some((session) => cycle?.includes(session)) }];
    });
  });
}

/** Returns the arrows, the short ones in the inner lanes. An arrow without a free lane is left out. */
export function layOutArrows(rows: readonly GraphRow[], deadlocks: readonly (readonly string[])[]): Arrow[] {
  const waits = findWaits(rows, deadlocks).sort((a, b) => Math.abs(a.from - a.to) - Math.abs(b.from - b.to));
  const arrows: Arrow[] = [];
  for (const wait of waits) {
    const overlaps = ({ from, to }: Arrow): boolean =>
      Math.min(from, to) <= Math.max(wait.from, wait.to) && Math.min(wait.from, wait.to) <= Math.max(from, to);
    const usedLanes = new Set(arrows.filter(overlaps).map(({ lane }) => lane));
    let lane = 0;
    while (usedLanes.has(lane)) lane += 1;
    if (lane < MAX_LANES) arrows.push({ ...wait, lane });
  }
  return arrows;
}
