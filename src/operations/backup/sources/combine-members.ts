/** Combines the files of an ensemble's members into one source, and finds out where each epoch really ended. */
import { epochOf } from '../../../zookeeper/index.js';
import { CommittedRange } from '../formats/committed-range.js';
import {
  CONFIDENCE,
  logsIn,
  rateEpochChange,
  snapshotZxids,
  zxidIn,
  type Confidence,
  type Transaction,
} from '../../../zookeeper/files/index.js';
import type { DataSource } from './data-source.js';
import { readLogFiles } from './log-files.js';

/** Two transactions of different epochs that follow each other in a member's logs. */
interface EpochChange {
  readonly last: bigint;
  readonly next: bigint;
  readonly confidence: Confidence;
}

export interface ReadableMember {
  readonly source: DataSource;
  /** The member's last zxid. */
  readonly zxid: bigint;
}

/** Sorts members by the start of their logs. The logs differ because a member that joined late has only recent ones. */
export function sortByOldestLog<Member extends ReadableMember>(members: readonly Member[]): Member[] {
  const startOf = ({ source, zxid }: Member): bigint => {
    const [oldest] = logsIn(source.files.datalog.keys());
    return oldest === undefined ? zxid : zxidIn(oldest);
  };
  return members.toSorted((a, b) => Number(startOf(a) - startOf(b)));
}

/**
 * Returns one source for the members that have the ensemble's data. The member with the oldest logs must come first.
 */
export async function combineMembers(
  servers: readonly DataSource[],
  completeUntil: NonNullable<DataSource['completeUntil']>,
  unread?: string,
): Promise<DataSource> {
  const members = servers.map((server) => ({ ...server, completeUntil }));
  const committed = new CommittedRange(completeUntil.zxid, await findPredecessors(members, completeUntil.zxid));
  const snapshots = new Map<string, number>();
  for (const member of members)
    for (const [name, size] of member.files.data)
      if (!snapshots.has(name) && committed.has(zxidIn(name))) snapshots.set(name, size);
  return {
    files: { data: snapshots, datalog: members[0]?.files.datalog ?? new Map() },
    async *read(folder, name) {
      const owner = members.find(({ files }) => files[folder].has(name));
      if (owner) yield* owner.read(folder, name);
    },
    completeUntil,
    ensemble: { members, committed, unread },
  };
}

/**
 * Finds the last committed zxid before each epoch. The other members are read only if the logs of the first member
 * leave doubt.
 */
async function findPredecessors(members: readonly DataSource[], until: bigint): Promise<Map<bigint, bigint>> {
  const best = new Map<bigint, EpochChange>();
  for (const member of members) {
    const changes = await findEpochChanges(member, until);
    for (const change of changes) {
      if (change.confidence !== CONFIDENCE.none && isBetter(change, best.get(change.next)))
        best.set(change.next, change);
    }
    // Only the logs of the first member span the whole range.
    const spansRange = member === members[0] && member.files.datalog.size > 0;
    if (spansRange && changes.every(({ confidence }) => confidence === CONFIDENCE.certain)) break;
  }
  return new Map(Array.from(best.values(), ({ next, last }) => [next, last]));
}

/**
 * Returns whether `change` is more credible than `other`. At equal confidence the later `last` wins, because the member
 * whose epoch ends earlier has probably lost a log file.
 */
function isBetter(change: EpochChange, other: EpochChange | undefined): boolean {
  if (!other) return true;
  return change.confidence === other.confidence ? change.last > other.last : change.confidence > other.confidence;
}

/** Returns the epoch changes of a member. It reads only the files in which an epoch ends, according to their names. */
async function findEpochChanges(member: DataSource, until: bigint): Promise<EpochChange[]> {
  const starts = logsIn(member.files.datalog.keys()).map(zxidIn);
  const changes: EpochChange[] = [];
  for (const [index, start] of starts.entries()) {
    const end = starts[index + 1] ?? until;
    if (epochOf(start) < epochOf(end)) changes.push(...(await scanEpochs(member, start, end)));
  }
  return changes;
}

/** Reads from the zxid `start` to the first transaction in the epoch of `end`. */
async function scanEpochs(member: DataSource, start: bigint, end: bigint): Promise<EpochChange[]> {
  const snapshots = snapshotZxids(member.files.data);
  const changes: EpochChange[] = [];
  let last: Transaction | undefined;
  let isDamaged = false;
  for await (const event of readLogFiles(member, start)) {
    if ('end' in event) {
      isDamaged ||= event.end.kind === 'damaged';
      continue;
    }
    for (const next of event.transactions) {
      if (last && next.zxid !== last.zxid + 1n && epochOf(next.zxid) > epochOf(last.zxid)) {
        const confidence = isDamaged ? CONFIDENCE.none : rateEpochChange(last, next, snapshots);
        changes.push({ last: last.zxid, next: next.zxid, confidence });
        if (epochOf(next.zxid) >= epochOf(end)) return changes;
      }
      last = next;
      isDamaged = false;
    }
  }
  return [...changes, { last: last?.zxid ?? start, next: end, confidence: CONFIDENCE.none }];
}
