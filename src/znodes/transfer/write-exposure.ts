/**
 * Finds out whether an import or a copy makes secret data readable by everyone. It changes nothing.
 *
 * ZooKeeper does not inherit ACLs. A closed parent in the target therefore suffices only for data that is merely hidden
 * by a parent, and never replaces a znode's own ACL.
 */
import { hasReason } from '../../errors.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import { isWorldReadable, unlessMissing, type NodeAcl } from '../../zookeeper/index.js';
import { CONCURRENCY } from '../tree/pace.js';
import type { Risk } from '../tree/risk.js';
import { isSecretUnder, type TreeLocation } from '../tree/secrecy.js';
import { absolutePath, isWithin } from '../tree/tree-path.js';
import type { TreeRecord } from './record-format.js';
import type { WriteTreeOptions } from './write-tree-options.js';

export interface ExposureQuery extends Pick<WriteTreeOptions, 'mode' | 'ephemerals' | 'signal'> {
  /** The path of the tree in the source. */
  readonly root: string;
  /** Whether an ACL above the records hides them in the source. */
  readonly isSecret: boolean;
  /** Whether an ACL above the target will hide them there. */
  readonly isTargetHidden: boolean;
  readonly ignoreAcl: boolean;
  /** Receives the ACLs that were read in the target, in the order of their records. */
  readonly onAcl: (record: TreeRecord, found: NodeAcl) => void;
}

type TargetState = 'missing' | 'open' | 'closed';

/** A record, and what is known about its znode in the target. That is read only when it is needed. */
interface BranchNode {
  readonly record: TreeRecord;
  readonly parent: BranchNode | undefined;
  /** Whether its own ACL or that of another record makes it secret in the source. */
  readonly isClosedInTree: boolean;
  state?: Promise<TargetState>;
  willBeSecret?: Promise<boolean>;
  found?: NodeAcl;
  isChecked?: boolean;
}

/** Returns the first exposure. */
export async function findWriteExposure(
  records: AsyncIterable<TreeRecord>,
  target: TreeLocation,
  query: ExposureQuery,
): Promise<Risk[]> {
  const check = new ExposureCheck(target, query);
  const pool = new WorkPool(CONCURRENCY, query.signal);
  const risks: Risk[] = [];
  /** The suspects whose ACLs are not reported yet. Their checks can end in any order. */
  const suspects: BranchNode[] = [];
  const checkSuspect = async (node: BranchNode): Promise<void> => {
    risks.push(...(await check.findRisks(node)));
    node.isChecked = true;
    while (suspects[0]?.isChecked) {
      const { record, found } = suspects.shift() as BranchNode;
      if (found) query.onAcl(record, found);
    }
  };
  let last: BranchNode | undefined;
  for await (const record of records) {
    if (risks.length > 0) break;
    let parent = last;
    while (parent && !isWithin(parent.record.path, record.path)) parent = parent.parent;
    const node = { record, parent, isClosedInTree: parent?.isClosedInTree === true || isClosedInSource(record) };
    last = node;
    if (!check.isSuspect(node)) continue;
    suspects.push(node);
    await pool.add(() => checkSuspect(node));
  }
  await pool.drain();
  return risks.slice(0, 1);
}

const isClosedInSource = ({ acl }: TreeRecord): boolean => isSecretUnder([acl ?? undefined]);

class ExposureCheck {
  /** Whether existing znodes get the ACLs of their records. */
  readonly #replacesAcls: boolean;

  constructor(
    private readonly target: TreeLocation,
    private readonly query: ExposureQuery,
  ) {
    this.#replacesAcls = query.mode !== 'create' && !query.ignoreAcl;
  }

  /** Rules out most records without a request. */
  isSuspect(node: BranchNode): boolean {
    const { record } = node;
    if (record.kind === 'ephemeral' && this.query.ephemerals !== true) return false;
    if (this.#hasClosedAcl(record)) return false;
    return this.#replacesAcls || this.#hasSecret(node);
  }

  async findRisks(node: BranchNode): Promise<Risk[]> {
    const path = this.#targetPathOf(node);
    if (this.#replacesAcls && (await this.#stateOf(node)) === 'closed')
      return [{ kind: 'exposure', path, cause: 'open-in-source', isTreeWrite: true }];
    if (!this.#hasSecret(node)) return [];
    const staysSecret = isClosedInSource(node.record) ? this.#willBeClosed(node) : this.#willBeSecret(node);
    if ((await staysSecret) || !(await this.#getsData(node))) return [];
    if (this.query.ignoreAcl) return [{ kind: 'ignored-acl', path }];
    const cause = node.isClosedInTree ? 'closed-in-source' : 'leaves-parent';
    return [{ kind: 'exposure', path: absolutePath(this.query.root, node.record.path), cause, isTreeWrite: true }];
  }

  #hasSecret({ record, isClosedInTree }: BranchNode): boolean {
    return (this.query.isSecret || isClosedInTree) && Boolean(record.data?.length);
  }

  /** Whether the record's znode is closed if it gets its ACL. Without a known ACL, it is not written at all. */
  #hasClosedAcl({ acl }: TreeRecord): boolean {
    return !this.query.ignoreAcl && (acl === null || !isWorldReadable(acl));
  }

  #targetPathOf({ record }: BranchNode): string {
    return absolutePath(this.target.path, record.path);
  }

  #stateOf(node: BranchNode): Promise<TargetState> {
    node.state ??= this.#readState(node);
    return node.state;
  }

  async #readState(node: BranchNode): Promise<TargetState> {
    if (node.parent && (await this.#stateOf(node.parent)) === 'missing') return 'missing';
    try {
      node.found = await this.target.session.getAcl(this.#targetPathOf(node));
      return isSecretUnder([node.found.acl]) ? 'closed' : 'open';
    } catch (error) {
      if (hasReason(error, 'no-node')) return 'missing';
      if (hasReason(error, 'no-auth')) return 'closed';
      throw error;
    }
  }

  #willBeSecret(node: BranchNode): Promise<boolean> {
    node.willBeSecret ??= this.#predictSecrecy(node);
    return node.willBeSecret;
  }

  async #predictSecrecy(node: BranchNode): Promise<boolean> {
    const isBelowSecret = node.parent ? await this.#willBeSecret(node.parent) : this.query.isTargetHidden;
    return isBelowSecret || this.#willBeClosed(node);
  }

  /** Whether the znode's own ACL will be closed after the write. */
  async #willBeClosed(node: BranchNode): Promise<boolean> {
    const state = await this.#stateOf(node);
    return state === 'missing' || this.#replacesAcls ? this.#hasClosedAcl(node.record) : state === 'closed';
  }

  async #getsData(node: BranchNode): Promise<boolean> {
    if ((await this.#stateOf(node)) === 'missing') return true;
    if (this.query.mode === 'create') return false;
    const current = await unlessMissing(this.target.session.get(this.#targetPathOf(node)));
    return current === undefined || node.record.data?.equals(current.data) !== true;
  }
}
