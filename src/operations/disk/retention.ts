/** Selects the files that a server no longer needs, by the same rule as ZooKeeper's `PurgeTxnLog`. */
import { logsSince } from '../../zookeeper/files/index.js';
import type { DataFile, DataFiles } from './list-files.js';

/** The default and the minimum of `autopurge.snapRetainCount`. */
const ZOOKEEPER_KEPT_SNAPSHOTS = 3;

/** One snapshot is not enough, because a starting server may write its newest snapshot again in place. */
export const MIN_KEPT_SNAPSHOTS = 2;

export const RETAIN_COUNT_KEY = 'autopurge.snapRetainCount';

/** Returns the number of snapshots that a server keeps with this value of `autopurge.snapRetainCount`. */
export const parseRetainCount = (setting: string | undefined): number =>
  Math.max(Number(setting) || 0, ZOOKEEPER_KEPT_SNAPSHOTS);

export interface Retention {
  /** The intact snapshots that are kept, starting with the oldest. There may be fewer than requested. */
  readonly kept: readonly DataFile[];
  /** The snapshots that do not count as kept, because they are damaged or unfinished. They are not obsolete either. */
  readonly damaged: readonly DataFile[];
  readonly obsolete: DataFiles;
}

/**
 * Keeps the `keep` newest intact snapshots, all newer files, and the log that spans the oldest of these snapshots.
 * Without enough intact snapshots, no file is obsolete.
 */
export async function selectObsolete(
  { snapshots, logs }: DataFiles,
  keep: number,
  isIntact: (snapshot: DataFile) => Promise<boolean>,
): Promise<Retention> {
  const kept: DataFile[] = [];
  const damaged: DataFile[] = [];
  for (const snapshot of snapshots.toReversed()) {
    if (kept.length === keep) break;
    // After a change of the compression, one state may have two files.
    if (snapshot.zxid === kept[0]?.zxid) continue;
    if (await isIntact(snapshot)) kept.unshift(snapshot);
    else damaged.unshift(snapshot);
  }
  const [oldest] = kept;
  if (!oldest || kept.length < keep) return { kept, damaged, obsolete: { snapshots: [], logs: [] } };
  return { kept, damaged, obsolete: selectFilesBefore({ snapshots, logs }, oldest.zxid) };
}

/** Returns the files that are not needed to load the snapshot with this zxid, or any later state. */
export function selectFilesBefore({ snapshots, logs }: DataFiles, snapshotZxid: bigint): DataFiles {
  const logNames = logs.map(({ name }) => name);
  const neededLogs = new Set(logsSince(logNames, snapshotZxid));
  return {
    snapshots: snapshots.filter(({ zxid }) => zxid < snapshotZxid),
    logs: logs.filter(({ name }) => !neededLogs.has(name)),
  };
}

/**
 * Returns the files in the order of their removal: the snapshots before the logs, and each starting with the oldest.
 * After any step, each remaining snapshot still has all its logs, and the logs have no gap.
 */
export const inRemovalOrder = ({ snapshots, logs }: DataFiles): DataFile[] => [...snapshots, ...logs];
