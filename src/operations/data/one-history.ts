/** Decides whether transaction logs belong to a snapshot, or to another server that has used the same zxids. */
import { isFirstTransaction, readDigest, readSnapshot, TreeDigest, zxidIn } from '../../zookeeper/files/index.js';
import type { Transaction } from '../../zookeeper/files/index.js';
import { OP } from '../../zookeeper/jute/index.js';
import type { LoadedState } from './load-data.js';
import { readTransactionLogs } from './read-logs.js';
import type { DataSource } from './sources/data-source.js';

/** Returns whether the logs agree with the snapshot. Those of another ensemble have its zxids at other times. */
export async function haveOneHistory(source: DataSource, state: LoadedState): Promise<boolean> {
  const { lastModification } = state;
  if (!lastModification) return true;
  for await (const { transactions } of readTransactionLogs(source, lastModification.zxid - 1n)) {
    const [first] = transactions;
    if (!first) continue;
    if (first.zxid === lastModification.zxid) return first.timeMs === lastModification.timeMs;
    if (first.timeMs < lastModification.timeMs || isFirstTransaction(first.zxid)) return false;
    return !(await startsFromOtherTree(first, state));
  }
  return false;
}

/** A new session changes no znode, so its digest is that of the tree from which the server has started. */
async function startsFromOtherTree(first: Transaction, { source }: LoadedState): Promise<boolean> {
  const [name = ''] = source.files.data.keys();
  const digest = first.type === OP.open && first.zxid > zxidIn(name) ? readDigest(first) : undefined;
  if (digest === undefined) return false;
  const tree = new TreeDigest();
  const { lastChange } = await readSnapshot(source.read('data', name), undefined, tree);
  // The snapshot of a busy server has parts of later changes.
  return lastChange <= zxidIn(name) && tree.value !== digest;
}
