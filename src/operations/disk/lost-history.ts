/** Determines the part of an ensemble's history that a purge removes. Pure. */

/** How far back the files of a member reach, in Unix milliseconds. A time is undefined if there is no such file. */
export interface HistoryStart {
  /** The time of the first transaction in the logs. */
  readonly changesMs: number | undefined;
  /** The time of the oldest snapshot. */
  readonly statesMs: number | undefined;
}

/** Where a member's history starts now, and where it starts without the obsolete files. */
export interface HistoryChange {
  readonly before: HistoryStart;
  readonly after: HistoryStart;
}

interface Period {
  readonly from: string;
  /** The time from which every member keeps its history, or null if a member keeps none. */
  readonly until: string | null;
}

/** A period is null if no member loses a part of it. */
export interface LostHistory {
  /** The changes that `znode history` may no longer show. */
  readonly changes: Period | null;
  /** The states to which `znode restore` may no longer return. */
  readonly states: Period | null;
}

/**
 * Returns the periods in which any member loses history. The files that another member keeps do not shorten them,
 * because that member may have been stopped meanwhile, or have caught up from a snapshot.
 */
export function findLostHistory(members: readonly HistoryChange[]): LostHistory {
  const findPeriod = (key: keyof HistoryStart): Period | null => {
    const losing = members.filter(({ before, after }) => (before[key] ?? Infinity) < (after[key] ?? Infinity));
    if (losing.length === 0) return null;
    // A snapshot that a server writes at its start has a much older state, so the logs limit both periods.
    const starts = losing.flatMap(({ before }) => [before[key] ?? Infinity, before.changesMs ?? Infinity]);
    const fromMs = Math.min(...starts);
    const untilMs = Math.max(...losing.map(({ after }) => after[key] ?? Infinity));
    return {
      from: new Date(fromMs).toISOString(),
      until: untilMs === Infinity ? null : new Date(untilMs).toISOString(),
    };
  };
  return { changes: findPeriod('changesMs'), states: findPeriod('statesMs') };
}

const formatPeriod = ({ from, until }: Period): string => `from ${from} to ${until ?? 'now'}`;

export function describeLostHistory({ changes, states }: LostHistory): string[] {
  const lines: string[] = [];
  if (changes) lines.push(`"znode history" can lose the changes ${formatPeriod(changes)}.`);
  if (states) lines.push(`"znode restore" can lose the states ${formatPeriod(states)}.`);
  return lines.length > 0 ? lines : ['No history is lost.'];
}
