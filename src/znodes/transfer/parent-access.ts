/** Decides which parents need a temporary ACL so that their children can be created, and later sets their final ACL. */
import { randomBytes } from 'node:crypto';
import { hasReason, ZkdError } from '../../errors.js';
import {
  formatAclEntry,
  isUnmaskedAcl,
  joinPath,
  OPEN_ACL,
  parentPath,
  type AclEntry,
  type NodeAcl,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { isSessionOver } from '../tree/batch-limits.js';
import { ensureIdentity, resumeImporterIdentity } from './importer-key.js';
import {
  allowsEverybody,
  finalAclOf,
  isOpenToEverybody,
  isTemporaryAcl,
  temporaryAclOf,
  type ParentWork,
  type Position,
} from './temporary-acl.js';
import { noIdentityError } from './write-tree-errors.js';

type Acl = readonly AclEntry[];

/** The maximum number of ACLs whose probe results are cached. */
const MAX_CACHED_PROBES = 10_000;
const MAX_ATTEMPTS = 3;

export class ParentAccess {
  readonly #session: ZooKeeperSession;
  /** Whether the session may create children below a parent with a given ACL. The key is the ACL as text. */
  readonly #probes = new Map<string, boolean>();

  constructor(session: ZooKeeperSession) {
    this.#session = session;
  }

  /** Returns the result of {@link initialAcl} if it is known without a request. */
  knownInitialAcl(acl: Acl, work: ParentWork | undefined): Acl | undefined {
    if (work === undefined) return acl;
    const isSufficient = work === 'children' && this.#knownPermission(acl);
    if (isSufficient === undefined) return undefined;
    if (isSufficient) return acl;
    return this.#session.hasCredentials || isOpenToEverybody(acl) ? this.#toTemporaryAcl(acl) : undefined;
  }

  /** Returns the ACL that a znode must have while its subtree is written. The znode's parent must already exist. */
  async initialAcl(path: string, acl: Acl, work: ParentWork | undefined, position: Position): Promise<Acl> {
    if (work === undefined) return acl;
    if (work === 'children' && (await this.allowsChildren(path, acl))) return acl;
    if (isOpenToEverybody(acl) || (await ensureIdentity(this.#session))) return this.#toTemporaryAcl(acl, position);
    // A counter that cannot be raised is reported later, and does not keep the znode from being written.
    if (work === 'counter-only' || (await this.allowsChildren(path, acl))) return acl;
    throw noIdentityError(path);
  }

  /** Whether the session is known to be able to create children if the znode has this ACL. */
  async allowsChildren(path: string, acl: Acl): Promise<boolean> {
    const result = this.#knownPermission(acl) ?? (await this.#probe(path, acl));
    if (result === undefined) return false;
    if (this.#probes.size >= MAX_CACHED_PROBES) this.#probes.clear();
    this.#probes.set(cacheKeyOf(acl), result);
    return result;
  }

  /** Adds the temporary ACL entries to an existing parent. Returns false if the session may not do that. */
  async unlock(path: string): Promise<boolean> {
    const found = await readAcl(this.#session, path);
    if (!found || !isUnmaskedAcl(found.acl) || isTemporaryAcl(found.acl)) return false;
    if (!this.#session.hasCredentials && !allowsEverybody(found.acl, 'admin')) return false;
    if (!(await ensureIdentity(this.#session))) return false;
    try {
      await this.#session.setAcl(path, this.#toTemporaryAcl(found.acl), { version: found.stat.aversion });
      return true;
    } catch (error) {
      if (hasReason(error, 'no-auth', 'no-node', 'bad-version', 'invalid-acl')) return false;
      throw error;
    }
  }

  /** Removes the znode's temporary ACL entries, if any. Other clients' changes to the remaining entries are kept. */
  async lock(path: string): Promise<void> {
    for (let attempt = 1; ; attempt += 1) {
      // This session can always read a znode that has its temporary entries.
      const found = await readAcl(this.#session, path);
      if (!found || !isTemporaryAcl(found.acl)) return;
      try {
        await this.#session.setAcl(path, finalAclOf(found.acl), { version: found.stat.aversion });
        return;
      } catch (error) {
        if (attempt === MAX_ATTEMPTS || !hasReason(error, 'bad-version', 'no-node', 'connection-lost')) throw error;
      }
    }
  }

  #toTemporaryAcl(acl: Acl, position?: Position): Acl {
    return temporaryAclOf(acl, position, this.#session.isSuperUser);
  }

  #knownPermission(acl: Acl): boolean | undefined {
    return this.#session.isSuperUser || allowsEverybody(acl, 'create') || this.#probes.get(cacheKeyOf(acl));
  }

  /**
   * Tests whether the session may create children under this ACL. A request is needed, because only the servers know
   * which clients an ACL entry matches and who is a super user. The test is a transaction that creates a sibling with
   * the ACL, and then creates the same child twice. So it always fails and changes nothing: `node-exists` means
   * allowed, and `no-auth` means denied. Returns undefined if it fails for another reason.
   */
  async #probe(path: string, acl: Acl): Promise<boolean | undefined> {
    const sibling = joinPath(parentPath(path) ?? '/', `zkd-probe-${randomBytes(8).toString('hex')}`);
    const data = Buffer.alloc(0);
    const child: TransactionStep = { kind: 'create', path: joinPath(sibling, 'child'), data, acl: OPEN_ACL };
    try {
      await this.#session.transact([{ kind: 'create', path: sibling, data, acl }, child, child]);
    } catch (error) {
      if (isSessionOver(error)) throw error;
      const isAboutChild = error instanceof ZkdError && error.details['path'] === child.path;
      if (isAboutChild && hasReason(error, 'node-exists', 'no-auth')) return hasReason(error, 'node-exists');
    }
    return undefined;
  }
}

/**
 * Reads an ACL. If access is denied, retries with the credential that an interrupted run has stored. Returns undefined
 * if the znode is missing or may not be read.
 */
export async function readAcl(session: ZooKeeperSession, path: string): Promise<NodeAcl | undefined> {
  const read = (): Promise<NodeAcl | 'denied' | undefined> =>
    session.getAcl(path).catch((error: unknown) => {
      if (!hasReason(error, 'no-auth', 'no-node')) throw error;
      return hasReason(error, 'no-auth') ? 'denied' : undefined;
    });
  const first = await read();
  const isHidden =
    first === 'denied' || (first !== undefined && isTemporaryAcl(first.acl) && !isUnmaskedAcl(first.acl));
  const found = isHidden && (await resumeImporterIdentity(session)) ? await read() : first;
  return found === 'denied' ? undefined : found;
}

const cacheKeyOf = (acl: Acl): string => acl.map(formatAclEntry).join();
