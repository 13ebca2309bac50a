/** Finds out where the epochs of an ensemble really ended. */
import { epochOf } from '../../../zookeeper/index.js';
import {
  CONFIDENCE,
  logsSince,
  rateEpochChange,
  snapshotsIn,
  snapshotZxids,
  zxidIn,
  type Transaction,
} from '../../../zookeeper/files/index.js';
import { CommittedRange } from '../formats/committed-range.js';
import type { DataSource, EnsembleLogs, EpochChange } from './data-source.js';
import { readLogFiles } from './log-files.js';
import { catchLostMember, LostMemberError } from './lost-members.js';

/** The zxids between which epoch changes are searched. */
type Span = Pick<EpochChange, 'last' | 'next'>;

/**
 * Returns which zxids were committed, from the zxid `since` on. The other members are read only where the logs of the
 * first member leave doubt.
 */
export async function findCommitted(ensemble: EnsembleLogs, since = 0n): Promise<CommittedRange> {
  const [first, ...others] = ensemble.members;
  const all: Span = { last: since, next: ensemble.lastZxid };
  // Only the logs of the first member span the whole range.
  const changes = first?.files.datalog.size ? await findEpochChanges(ensemble, first, all) : undefined;
  const uncertain = changes?.filter(({ confidence }) => confidence !== CONFIDENCE.certain) ?? [all];
  const candidates = [...(changes ?? [])];
  for (const member of others)
    for (const span of uncertain) candidates.push(...(await findEpochChanges(ensemble, member, span)));
  const best = new Map<bigint, EpochChange>();
  for (const change of candidates)
    if (change.confidence !== CONFIDENCE.none && isBetter(change, best.get(change.next))) best.set(change.next, change);
  return new CommittedRange(ensemble.lastZxid, new Map(Array.from(best.values(), ({ next, last }) => [next, last])));
}

/** Returns false if the logs of an ensemble show that a zxid was discarded, or if it may still be in flight. */
export const isCommitted = async ({ ensemble }: DataSource, zxid: bigint): Promise<boolean> =>
  !ensemble || (await findCommitted(ensemble, zxid)).has(zxid);

/** Returns the names of the snapshots, newest first. From `since` on, it omits those of discarded proposals. */
export async function listSnapshots({ files, ensemble }: DataSource, since?: bigint): Promise<string[]> {
  const committed = ensemble && (await findCommitted(ensemble, since));
  return snapshotsIn([...files.data.keys()]).filter((name) => committed?.has(zxidIn(name)) ?? true);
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
async function findEpochChanges(
  { members, lastZxid, epochChanges }: EnsembleLogs,
  member: DataSource,
  span: Span,
): Promise<EpochChange[]> {
  if (epochOf(span.last) >= epochOf(span.next)) return [];
  const starts = logsSince([...member.files.datalog.keys()], span.last + 1n).map(zxidIn);
  const changes: EpochChange[] = [];
  for (const [index, start] of starts.entries()) {
    const end = starts[index + 1] ?? lastZxid;
    if (start >= span.next || epochOf(start) >= epochOf(end)) continue;
    const key = `${members.indexOf(member)} ${start}`;
    const scanned = epochChanges.get(key) ?? (await scanEpochs(member, start, end).catch(catchLostMember));
    const found =
      scanned instanceof LostMemberError ? [{ last: start, next: end, confidence: CONFIDENCE.none }] : scanned;
    epochChanges.set(key, found);
    changes.push(...found);
  }
  return changes.filter(({ next }) => epochOf(next) > epochOf(span.last));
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
