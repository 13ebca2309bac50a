/** Derives facts about a member's data from the names of its snapshots and transaction logs. Pure. */
import { counterOf } from '../../zookeeper/index.js';

export const SNAPSHOT_FOLDER = '/data/version-2';
export const LOG_FOLDER = '/datalog/version-2';

const NAME = /^(snapshot|log)\.([0-9a-f]{1,16})(?:\.gz|\.snappy)?$/;

/**
 * Returns the zxid in a file name. For a snapshot, this is the last transaction before the snapshot. For a log, it is
 * the first transaction in the log. Returns 0 if there is no name.
 */
export const zxidOfFile = (name: string | null | undefined): bigint => BigInt(`0x${NAME.exec(name ?? '')?.[2] ?? 0}`);

/** Returns the snapshots or the logs among these names, oldest first. */
export const filesOfKind = (kind: 'snapshot' | 'log', names: readonly string[]): string[] =>
  [...new Set(names)]
    .filter((name) => NAME.exec(name)?.[1] === kind)
    .sort((a, b) => Number(zxidOfFile(a) - zxidOfFile(b)));

/** Returns whether transactions are certainly missing between two zxids. A new epoch can start after any zxid. */
export const isGap = (last: bigint, next: bigint): boolean => next > last + 1n && counterOf(next) !== 1n;

/** Returns the logs that are certainly needed to get from a snapshot to a transaction. */
export function logsBetween(names: readonly string[], snapshot: bigint, zxid: bigint): string[] {
  if (zxid <= snapshot) return [];
  const logs = filesOfKind('log', names).filter((name) => zxidOfFile(name) <= zxid);
  const earlier = logs.filter((name) => zxidOfFile(name) <= snapshot);
  const later = logs.slice(earlier.length);
  const needsEarlier = later[0] === undefined || isGap(snapshot, zxidOfFile(later[0]));
  return needsEarlier ? [...earlier.slice(-1), ...later] : later;
}
