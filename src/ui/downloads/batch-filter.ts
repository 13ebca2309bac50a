/**
 * Applies the rule of `secret-filter.ts` to the records of a tree, with fewer requests. As there, the ACLs that decide
 * are never older than the data. However, many records share one read of their ancestors' ACLs, and a znode's own ACL
 * is read again only if it has changed during the walk.
 */
import { MIB } from '../../runtime/bytes.js';
import { absolutePath, isSecretUnder, type LiveRecord } from '../../znodes/index.js';
import { parentPath, type Stat, type ZooKeeperSession } from '../../zookeeper/index.js';
import { hideHashes, hidesData, override, withoutFilter } from '../secret-filter.js';

export type Records = AsyncGenerator<LiveRecord, void, undefined>;

const MAX_BATCH_RECORDS = 500;
const MAX_BATCH_BYTES = MIB;

async function* inBatches(records: Records): AsyncGenerator<LiveRecord[], void, undefined> {
  let batch: LiveRecord[] = [];
  let bytes = 0;
  for await (const record of records) {
    batch.push(record);
    bytes += record.data?.length ?? 0;
    if (batch.length < MAX_BATCH_RECORDS && bytes < MAX_BATCH_BYTES) continue;
    yield batch;
    batch = [];
    bytes = 0;
  }
  yield batch;
}

export class BatchFilter {
  /** The session for the walk. It has no password hashes, but its data must pass {@link hideSecrets}. */
  readonly session: ZooKeeperSession;
  /** The stat that came with the ACL of each znode whose record has not been checked yet. */
  readonly #aclStats = new Map<string, Stat>();
  readonly #original: ZooKeeperSession;

  constructor(filtered: ZooKeeperSession) {
    const original = withoutFilter(filtered);
    this.#original = original;
    this.session = override(original, {
      getAcl: async (path) => {
        const { acl, stat } = await original.getAcl(path);
        this.#aclStats.set(path, stat);
        return { acl: hideHashes(acl), stat };
      },
    });
  }

  /** Yields the records of the tree at `root`, in which secret data is empty. */
  async *hideSecrets(records: Records, root: string): Records {
    for await (const batch of inBatches(records)) {
      const deciding = batch.map((record) => this.#findFirstToRead(record, root));
      const secretPaths = await this.#selectSecret(deciding);
      for (const [index, record] of batch.entries())
        yield secretPaths.has(deciding[index] ?? null) ? { ...record, data: Buffer.alloc(0) } : record;
    }
  }

  /** Returns the path from which the ACLs up to the root decide about a record, or null if it is not secret. */
  #findFirstToRead({ path, data, acl, stat }: LiveRecord, root: string): string | null {
    const fullPath = absolutePath(root, path);
    const aclStat = this.#aclStats.get(fullPath);
    this.#aclStats.delete(fullPath);
    if (!data?.length) return null;
    const isAclOfData = aclStat !== undefined && aclStat.czxid === stat?.czxid && aclStat.aversion === stat.aversion;
    return isAclOfData && !isSecretUnder([acl ?? undefined]) ? parentPath(fullPath) : fullPath;
  }

  async #selectSecret(paths: readonly (string | null)[]): Promise<ReadonlySet<string | null>> {
    const distinct = [...new Set(paths)].filter((path) => path !== null);
    // These calls share the request for a common ancestor.
    const results = await Promise.all(distinct.map((path) => hidesData(this.#original, path)));
    return new Set(distinct.filter((_, index) => results[index]));
  }
}
