/**
 * Replaces the ACLs of a tree, the deepest znodes first. The new ACL may forbid the user to list children. In this
 * order, all znodes that still have their old ACLs can be found after an interruption.
 */
import { hasReason, ZkdError } from '../../errors.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import { joinPath, parentPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import { concernsNodeOnly, accessDeniedError, Failures } from './failures.js';
import { keepsAcl, type PlannedAcl, type TreeAclPlan } from './plan-tree-acl.js';
import { writeAcl } from './write-acl.js';
import { readStat } from './removal-guard.js';
import { StalePlanError, type ConcurrentChange } from './revision.js';
import { CONCURRENCY } from './pace.js';

export interface TreeAclOptions {
  readonly signal: AbortSignal;
  /**
   * Whether to skip a znode that was replaced, or has got another ACL or new children, since the plan was made. Its
   * parents are then skipped too, so that the next run can reach it.
   */
  readonly checksRevisions: boolean;
  readonly onProgress?: (nodes: number) => void;
}

/**
 * Sets the ACLs, and returns the number of changed znodes. Znodes that are not in the plan are never changed. Rejects
 * with `partial` at the end if a part of the tree may still have other ACLs.
 */
export async function setTreeAcl(
  session: ZooKeeperSession,
  plan: TreeAclPlan,
  options: TreeAclOptions,
): Promise<number> {
  // The checks must not read from a server that lags behind.
  await session.sync('/');
  return new TreeAclChange(session, plan, options).run();
}

class TreeAclChange {
  readonly #session: ZooKeeperSession;
  readonly #plan: TreeAclPlan;
  readonly #options: TreeAclOptions;
  readonly #plannedPaths: ReadonlySet<string>;
  readonly #failures = new Failures();
  /** The parents of skipped znodes, with all their ancestors. */
  readonly #postponed = new Set<string>();
  #changed = 0;

  constructor(session: ZooKeeperSession, plan: TreeAclPlan, options: TreeAclOptions) {
    this.#session = session;
    this.#plan = plan;
    this.#options = options;
    this.#plannedPaths = new Set(plan.nodes.map(({ path }) => path));
  }

  async run(): Promise<number> {
    for (const level of groupByDepth(this.#plan.nodes).toReversed())
      await forEachConcurrently(level, CONCURRENCY, (node) => this.#change(node));
    this.#failures.throwIfAny('changed', this.#changed, { changed: this.#changed });
    return this.#changed;
  }

  async #change(node: PlannedAcl): Promise<void> {
    const { path } = node;
    this.#options.signal.throwIfAborted();
    try {
      const change = await this.#findChange(node);
      if (change) this.#skip(path, change);
      else await this.#write(node);
    } catch (error) {
      if (hasReason(error, 'no-node')) return;
      if (!concernsNodeOnly(error) || hasReason(error, 'invalid-acl')) throw error;
      if (hasReason(error, 'bad-version')) this.#skip(path, 'changed');
      else this.#failures.add(path, error);
    }
  }

  /** Returns the change for which the znode has to be skipped, and reports its new children. */
  async #findChange({ path, revision, isDenied }: PlannedAcl): Promise<ConcurrentChange | undefined> {
    const stat = revision && (await readStat(this.#session, path));
    if (!revision || !stat) return undefined;
    if (stat !== 'denied' && stat.pzxid !== revision.pzxid && !isDenied) await this.#reportNewChildren(path);
    if (!this.#options.checksRevisions) return undefined;
    if (stat === 'denied') return 'changed';
    if (stat.czxid !== revision.czxid) return 'replaced';
    return stat.aversion === revision.aversion ? undefined : 'changed';
  }

  async #reportNewChildren(path: string): Promise<void> {
    const { children } = await this.#session.children(path);
    for (const child of children.map((name) => joinPath(path, name)))
      if (!this.#plannedPaths.has(child) && !keepsAcl(child, this.#session)) this.#skip(child, 'created');
  }

  async #write({ path, revision, isUnchanged, isDenied }: PlannedAcl): Promise<void> {
    if (!isUnchanged) {
      if (this.#postponed.has(path)) throw postponedError(path);
      const condition = this.#options.checksRevisions && revision ? { version: revision.aversion } : {};
      await writeAcl(this.#session, path, this.#plan.acl, condition);
      this.#changed += 1;
      this.#options.onProgress?.(this.#changed);
    }
    if (isDenied) throw accessDeniedError('listing the children', path);
  }

  #skip(path: string, change: ConcurrentChange): void {
    this.#failures.add(path, new StalePlanError(path, change));
    if (!this.#options.checksRevisions) return;
    for (let parent = parentPath(path); parent !== null; parent = parentPath(parent)) this.#postponed.add(parent);
  }
}

function groupByDepth(nodes: readonly PlannedAcl[]): PlannedAcl[][] {
  const levels: PlannedAcl[][] = [];
  for (const node of nodes) {
    const level = levels[node.depth] ?? [];
    level.push(node);
    levels[node.depth] = level;
  }
  return levels;
}

function postponedError(path: string): ZkdError {
  return new ZkdError('conflict', `Znode "${path}" keeps its ACL, so that the next run can reach the znodes below it`, {
    details: { path },
  });
}
