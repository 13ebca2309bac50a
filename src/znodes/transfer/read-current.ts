/** Reads one znode, in order to compare it with an earlier state. */
import { hasReason } from '../../errors.js';
import { isUnmaskedAcl, readNextSequence, type ZooKeeperSession } from '../../zookeeper/index.js';
import { asPersistent } from './compare-past.js';
import { readAcl } from './parent-access.js';
import type { TreeRecord } from './record-format.js';

export interface CurrentRecord extends TreeRecord {
  /** It is undefined if the session may not read the znode. */
  readonly createdMs?: number;
}

/** Returns undefined if the znode is missing. The fields that the session may not read are null. */
export async function readCurrentNode(session: ZooKeeperSession, path: string): Promise<CurrentRecord | undefined> {
  try {
    const { data, stat } = await session.get(path);
    const found = await readAcl(session, path);
    const acl = found && isUnmaskedAcl(found.acl) ? found.acl : null;
    const record = asPersistent({
      path,
      data,
      acl,
      kind: stat.kind,
      ttlMs: stat.ttlMs,
      stat,
      nextSequence: await readNextSequence(session, path, stat),
    });
    return { ...record, createdMs: Date.parse(stat.ctime) };
  } catch (error) {
    if (hasReason(error, 'no-node')) return undefined;
    if (hasReason(error, 'no-auth')) return { path, data: null, acl: null, kind: null, ttlMs: null, stat: null };
    throw error;
  }
}
