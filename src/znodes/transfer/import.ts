/** Imports an exported tree into ZooKeeper. */
import type { InputChunks } from '../../runtime/streams/open-input.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { isSecretUnder } from '../tree/secrecy.js';
import { planTreeWrite, type TreeWritePlan, type WriteRequest, type WriteSource } from './plan-write.js';
import { readExport } from './read-export.js';
import { findSourceAcl, findSourceCounter } from './source-parents.js';
import { storeRecords, type RecordList } from './store-records.js';

interface ImportPlan extends TreeWritePlan, RecordList {
  /** The path that was exported. */
  readonly source: string;
}

/**
 * Reads an export, and plans to write it below `target`, by default to its original path. If a plain file is truncated,
 * the write creates the nodes that it contains, removes nothing, and rejects with `usage`. A compressed one is rejected
 * before any write.
 */
export async function planImport(
  session: ZooKeeperSession,
  chunks: InputChunks,
  target: string | undefined,
  request: WriteRequest,
): Promise<ImportPlan> {
  const { header, records } = await readExport(chunks, request.signal);
  const { root, parents } = header;
  const stored = await storeRecords(records, request);
  const source: WriteSource = {
    ...stored,
    parentAcl: (path) => findSourceAcl(parents, path),
    parentCounter: (path) => findSourceCounter(parents, path),
    origin: { root, isSecret: () => isSecretUnder(parents.map(({ acl }) => acl ?? undefined)) },
  };
  const plan = await planTreeWrite(source, { session, path: target ?? root }, request);
  return { ...plan, ...stored, source: root };
}
