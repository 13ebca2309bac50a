import { forEachConcurrently } from '../../../runtime/async/work-pool.js';
import { isOpenAcl, OPEN_ACL, type AclEntry, type ZooKeeperSession } from '../../../zookeeper/index.js';
import type { Acls } from './plan.js';

const MAX_CONCURRENT_READS = 256;

/** Reads each ACL only once during one attempt of a change. */
export class AclCache {
  readonly #session: ZooKeeperSession;
  readonly #acls = new Map<string, readonly AclEntry[]>();

  constructor(session: ZooKeeperSession) {
    this.#session = session;
  }

  /** Returns ACLs that include those of the paths. They may be masked. */
  async read(paths: Iterable<string>): Promise<Acls> {
    const missing = [...new Set(paths)].filter((path) => !this.#acls.has(path));
    await forEachConcurrently(missing, MAX_CONCURRENT_READS, async (path) => {
      const { acl } = await this.#session.getAcl(path);
      this.#acls.set(path, isOpenAcl(acl) ? OPEN_ACL : acl);
    });
    return this.#acls;
  }

  async readOne(path: string): Promise<readonly AclEntry[]> {
    return (await this.read([path])).get(path) ?? [];
  }
}
