/** Finds out in advance which steps of a move the ACLs allow, so that a move does not stop halfway. */
import { hasReason } from '../../errors.js';
import {
  formatAclEntry,
  joinPath,
  NULL_DATA,
  OPEN_ACL,
  type AclEntry,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { readAcl } from '../transfer/parent-access.js';
import { allowsEverybody } from '../transfer/temporary-acl.js';
import { concernsNodeOnly } from '../tree/failures.js';

type ChildPermission = 'create' | 'delete';

export class ChildPermissions {
  readonly #session: ZooKeeperSession;
  /** The results of probes, by permission and ACL. */
  readonly #probed = new Map<string, boolean>();

  constructor(session: ZooKeeperSession) {
    this.#session = session;
  }

  /** Whether the session may create or delete children of an existing znode. Pass its ACL if that is known. */
  async allows(permission: ChildPermission, parent: string, knownAcl?: readonly AclEntry[]): Promise<boolean> {
    if (this.#session.isSuperUser) return true;
    const acl = knownAcl ?? (await readAcl(this.#session, parent))?.acl;
    if (acl && allowsEverybody(acl, permission)) return true;
    // An ACL that was read here may be masked, so it does not identify the result.
    if (!knownAcl) return this.#probe(permission, parent);
    const key = `${permission} ${knownAcl.map(formatAclEntry).join()}`;
    const isAllowed = this.#probed.get(key) ?? (await this.#probe(permission, parent));
    this.#probed.set(key, isAllowed);
    return isAllowed;
  }

  /**
   * Sends the same step twice in one transaction, which therefore fails and changes nothing. The servers check the
   * parent's ACL before they look for the child, so the error shows whether the step is allowed.
   */
  async #probe(permission: ChildPermission, parent: string): Promise<boolean> {
    const path = joinPath(parent, 'zkd-probe');
    const step: TransactionStep =
      permission === 'create' ? { kind: 'create', path, data: NULL_DATA, acl: OPEN_ACL } : { kind: 'delete', path };
    try {
      await this.#session.transact([step, step]);
    } catch (error) {
      if (!concernsNodeOnly(error)) throw error;
      return !hasReason(error, 'no-auth');
    }
    return true;
  }
}
