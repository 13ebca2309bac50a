/** The znodes of a lock or an election at the time they were read. */
import type { Stat } from '../../../zookeeper/index.js';

export interface SnapshotNode {
  /** The full path of the znode. */
  readonly path: string;
  readonly name: string;
  readonly stat: Stat;
  /** The data, or null if access to it is denied. */
  readonly data: Buffer | null;
}

export interface Snapshot {
  readonly path: string;
  readonly node: Omit<SnapshotNode, 'name'>;
  readonly children: readonly SnapshotNode[];
  /** The children of `locks` and `leases` of a Curator semaphore; null for other recipes. */
  readonly semaphore: { readonly locks: readonly SnapshotNode[]; readonly leases: readonly SnapshotNode[] } | null;
  /** The children of `PATH-__lock__`, the sibling in which the contenders for a kazoo semaphore queue. */
  readonly kazooQueue: readonly SnapshotNode[];
  /** The full paths of the contenders that were listed, but no longer existed when they were read. */
  readonly vanished: readonly string[];
  /** When the snapshot was taken. */
  readonly nowMs: number;
}

/** Returns the data as text, or null if it is not valid text. */
export function textOf(data: Buffer | null): string | null {
  if (data === null) return null;
  const text = data.toString();
  return Buffer.from(text).equals(data) ? text : null;
}
