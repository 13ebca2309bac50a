/**
 * Selects the logs for a period by their names and first records. Times come from the leaders' clocks, and can go
 * backwards. So a search walks back from the newest log, and looks beyond the first one that is old enough.
 */
import { logsIn, zxidIn } from '../../zookeeper/files/index.js';
import { epochOf } from '../../zookeeper/index.js';
import type { TransactionStamp } from './log-point.js';
import type { DataSource } from './sources/data-source.js';
import { isCommitted } from './sources/find-committed.js';
import { findLastRecord, readFirstRecord } from './sources/log-ends.js';
import { catchLostMember, LostMemberError } from './sources/lost-members.js';

/** The number of earlier logs whose first records are checked for a clock that has gone backwards. */
const CLOCK_CHECK_LOGS = 3;
/** A log that starts at most this long after a period is still read, in case a clock went backwards within it. */
const CLOCK_TOLERANCE_MS = 60_000;

/** A zxid, a time, or both. */
export type Bound = Partial<TransactionStamp>;

/**
 * Returns the first record of the newest log that starts before the bound, so that all earlier logs can be skipped.
 * Returns undefined if no log can be skipped.
 */
export function findLogStart(source: DataSource, { zxid, timeMs }: Bound): Promise<TransactionStamp | undefined> {
  return searchLogs(source, async (server, names) => {
    let index = names.findLastIndex((name) => zxid === undefined || zxidIn(name) < zxid);
    while (index > 0) {
      const first = await readFirstRecord(server, names[index] ?? '');
      if (!first || first.timeMs >= (timeMs ?? Infinity) || !(await isCommitted(source, first.zxid))) {
        index -= 1;
        continue;
      }
      const ahead = timeMs === undefined ? undefined : await findLogAhead(server, names.slice(0, index), first, timeMs);
      if (ahead === undefined) return first;
      index = names.indexOf(ahead);
    }
    return undefined;
  });
}

/** Returns one of the logs before `start` that may reach the time, because a clock has gone backwards since. */
async function findLogAhead(
  server: DataSource,
  earlier: readonly string[],
  start: TransactionStamp,
  timeMs: number,
): Promise<string | undefined> {
  for (const name of earlier.slice(-CLOCK_CHECK_LOGS)) {
    const first = await readFirstRecord(server, name);
    if (first && first.timeMs > start.timeMs) return name;
  }
  const ofPreviousLeader = earlier.findLast((name) => epochOf(zxidIn(name)) < epochOf(start.zxid));
  const last = ofPreviousLeader === undefined ? undefined : await findLastRecord(server, ofPreviousLeader);
  return last && last.timeMs >= timeMs ? ofPreviousLeader : undefined;
}

/** Returns a zxid from which all transactions are after the bound, or undefined if the last log is needed. */
export async function findLogEnd(source: DataSource, { zxid, timeMs }: Bound): Promise<bigint | undefined> {
  if (zxid !== undefined) return zxid + 1n;
  if (timeMs === undefined) return undefined;
  return searchLogs(source, async (server, names) => {
    let end: bigint | undefined;
    for (const name of names.toReversed()) {
      const first = await readFirstRecord(server, name);
      if (first && first.timeMs <= timeMs + CLOCK_TOLERANCE_MS) break;
      end = first?.zxid ?? end;
    }
    return end;
  });
}

/** Returns the first record of all logs. */
export function findOldestRecord(source: DataSource): Promise<TransactionStamp | undefined> {
  return searchLogs(source, async (server, names) => {
    for (const name of names) {
      const first = await readFirstRecord(server, name);
      if (first) return first;
    }
    return undefined;
  });
}

/** Runs a search on the logs of the first member that can be read. */
async function searchLogs<Result>(
  source: DataSource,
  search: (server: DataSource, names: readonly string[]) => Promise<Result>,
): Promise<Result | undefined> {
  for (const server of source.ensemble?.members ?? [source]) {
    const result = await search(server, logsIn(server.files.datalog.keys())).catch(catchLostMember);
    if (!(result instanceof LostMemberError)) return result;
  }
  return undefined;
}
