/**
 * Removes trees, the deepest nodes first, as fast as a {@link Pace} allows. Nodes that probably have no children are
 * deleted without listing them first: many in one transaction, and individually if that fails. A node is listed only if
 * ZooKeeper reports that it has children. The removal is not atomic: other clients can see a partly removed tree.
 */
import { hasReason, mayBeDone, ZkdError } from '../../errors.js';
import { joinPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import { concernsNodeOnly, accessDeniedError, type Failures } from './failures.js';
import { MAX_BATCH_NODES, isSessionOver } from './batch-limits.js';
import { listingOptions } from './node-reader.js';
import { readStat, type GuardDecision, type RemovalGuard } from './removal-guard.js';
import { StalePlanError } from './revision.js';
import { Pace } from './pace.js';

interface RemovalOptions {
  readonly signal: AbortSignal | undefined;
  readonly onRemoved: (path: string) => void;
  /** Decides for each node whether it may be removed. Without a guard, nodes are deleted without being read first. */
  readonly guard: RemovalGuard | undefined;
}

/**
 * Removes several trees that do not overlap, and adds nodes that cannot be removed to `failures`. Callers must check
 * that the trees do not contain ZooKeeper's own nodes.
 */
export async function removeTrees(
  session: ZooKeeperSession,
  roots: readonly string[],
  failures: Failures,
  options: RemovalOptions,
): Promise<void> {
  if (roots.length === 0) return;
  // The guard must not read from a server that lags behind.
  if (options.guard) await session.sync('/');
  await new Removal(session, failures, options).run(roots);
}

/** A node whose children are being removed. The top level is a placeholder, whose children are the trees' roots. */
interface Level {
  readonly path: string;
  readonly parent: Level | undefined;
  names: readonly string[];
  nextIndex: number;
  /** The number of children whose removal has started but not finished. */
  pendingChildren: number;
  /** Whether a child could not be removed. Then this node cannot be removed either, and only the child is reported. */
  isBlocked: boolean;
  /** How often new children were found after all known ones had been removed. */
  rounds: number;
  /** Whether the previous child had children of its own. If so, the next child probably has children as well. */
  expectsGrandchildren: boolean;
}

/** How often to list a node's children again before giving up, if another client keeps creating new ones. */
const MAX_ROUNDS = 20;

interface Candidate {
  readonly path: string;
  readonly level: Level;
  /** Whether a transaction with an unknown outcome may have removed it. */
  readonly mayBeGone: boolean;
}

/** A node that the guard allows to be deleted, with the version that it must still have. */
type ApprovedNode = Candidate & { readonly version?: number };

class Removal {
  readonly #session: ZooKeeperSession;
  readonly #failures: Failures;
  readonly #signal: AbortSignal | undefined;
  readonly #onRemoved: (path: string) => void;
  readonly #guard: RemovalGuard | undefined;
  /** The levels that have children whose removal has not started yet. The deepest level is the last. */
  readonly #levels: Level[] = [];
  /** Nodes whose batch failed, and which must be removed individually. */
  readonly #retries: Candidate[] = [];
  readonly #pace = new Pace(() => this.#fillPipeline());
  #settle: { readonly resolve: () => void; readonly reject: (error: unknown) => void } | undefined;
  #isOver = false;

  constructor(session: ZooKeeperSession, failures: Failures, { signal, onRemoved, guard }: RemovalOptions) {
    this.#session = session;
    this.#failures = failures;
    this.#signal = signal;
    this.#onRemoved = onRemoved;
    this.#guard = guard;
  }

  async run(roots: readonly string[]): Promise<void> {
    const onAbort = (): void => this.#abort(this.#signal?.reason);
    this.#signal?.throwIfAborted();
    this.#signal?.addEventListener('abort', onAbort);
    try {
      await new Promise<void>((resolve, reject) => {
        this.#settle = { resolve, reject };
        this.#openLevel('', undefined, roots);
        this.#fillPipeline();
      });
    } finally {
      this.#isOver = true;
      this.#signal?.removeEventListener('abort', onAbort);
    }
  }

  #fillPipeline(): void {
    while (!this.#isOver && this.#pace.hasRoom()) {
      const retry = this.#retries.pop();
      const level = this.#levels.at(-1);
      if (retry) this.#start(() => this.#removeOne(retry));
      else if (level) this.#startNextBatch(level);
      else return;
    }
  }

  #startNextBatch(level: Level): void {
    const count = level.expectsGrandchildren || !level.parent ? 1 : MAX_BATCH_NODES;
    const names = level.names.slice(level.nextIndex, level.nextIndex + count);
    level.nextIndex += names.length;
    level.pendingChildren += names.length;
    if (level.nextIndex >= level.names.length) this.#levels.pop();
    const candidates = names.map((name) => ({
      path: level.parent ? joinPath(level.path, name) : name,
      level,
      mayBeGone: false,
    }));
    const [first] = candidates;
    if (!first) return;
    if (candidates.length === 1) this.#start(() => this.#removeOne(first));
    else this.#start(() => this.#removeBatch(level, candidates), candidates.length);
  }

  /** Returns the nodes that the guard allows to be deleted, and marks the others as finished. */
  async #approve(nodes: readonly Candidate[]): Promise<readonly ApprovedNode[]> {
    const guard = this.#guard;
    if (!guard) return nodes;
    const approved = await Promise.all(nodes.map(async (node) => this.#applyDecision(node, await guard(node.path))));
    return this.#isOver ? [] : approved.flat();
  }

  #applyDecision(node: Candidate, decision: GuardDecision): ApprovedNode[] {
    if (typeof decision === 'object') return [{ ...node, ...decision }];
    if (decision === 'gone' && node.mayBeGone) this.#onRemoved(node.path);
    this.#finishChild(node.level, decision === 'keep');
    return [];
  }

  async #removeBatch(level: Level, candidates: readonly Candidate[]): Promise<void> {
    const nodes = await this.#approve(candidates);
    if (nodes.length === 0) return;
    try {
      await this.#session.transact(nodes.map(({ path, version }) => ({ kind: 'delete', path, version })));
    } catch (error) {
      if (isSessionOver(error)) throw error;
      if (hasReason(error, 'not-empty')) level.expectsGrandchildren = true;
      const mayBeGone = mayBeDone(error);
      this.#retries.push(...nodes.map((node) => ({ ...node, mayBeGone })));
      return;
    }
    for (const { path } of nodes) {
      this.#onRemoved(path);
      this.#finishChild(level, false);
    }
  }

  async #removeOne(candidate: Candidate): Promise<void> {
    const [node] = await this.#approve([candidate]);
    if (!node) return;
    if (node.level.expectsGrandchildren) await this.#descend(node.path, node.level);
    else await this.#removeLeaf(node);
  }

  #start(work: () => Promise<void>, nodes = 1): void {
    if (this.#isOver) return;
    // On a long link, each node counts. Whole transactions would arrive in bursts that delay other clients' writes.
    const finish = this.#pace.start(this.#pace.isLinkLong ? nodes : 1);
    work().then(
      () => {
        finish();
        this.#fillPipeline();
      },
      (error: unknown) => this.#abort(error),
    );
  }

  #abort(error: unknown): void {
    this.#isOver = true;
    this.#settle?.reject(error);
  }

  async #removeLeaf(node: ApprovedNode): Promise<void> {
    const { path, level: parent } = node;
    const outcome = await this.#delete(node);
    if (outcome === 'not-empty') {
      parent.expectsGrandchildren = true;
      await this.#descend(path, parent);
    } else {
      this.#finishChild(parent, outcome === 'denied');
    }
  }

  /** On a long link, reads the stat first, because a session allows too few listings of unknown size to fill it. */
  async #descend(path: string, parent: Level): Promise<void> {
    if (!this.#pace.isLinkLong) return this.#list(path, parent, undefined);
    const stat = await readStat(this.#session, path);
    const count = stat === 'denied' ? undefined : stat?.numChildren;
    this.#start(() => this.#list(path, parent, count));
  }

  async #list(path: string, parent: Level, count: number | undefined): Promise<void> {
    const listed = await this.#childrenOf(path, count);
    const names = listed === 'denied' ? [] : listed;
    if (names.length === 0) parent.expectsGrandchildren = false;
    this.#openLevel(path, parent, names);
  }

  #openLevel(path: string, parent: Level | undefined, names: readonly string[]): void {
    const level: Level = {
      path,
      parent,
      names,
      nextIndex: 0,
      pendingChildren: 0,
      isBlocked: false,
      rounds: 0,
      expectsGrandchildren: false,
    };
    if (names.length > 0) this.#levels.push(level);
    else this.#start(() => this.#finish(level));
  }

  /** Records that a child was removed or could not be removed, and finishes the level after its last child. */
  #finishChild(level: Level, isBlocked: boolean): void {
    level.pendingChildren -= 1;
    level.isBlocked ||= isBlocked;
    if (level.pendingChildren > 0 || level.nextIndex < level.names.length) return;
    if (!level.parent) this.#settle?.resolve();
    else if (level.isBlocked) this.#finishChild(level.parent, true);
    else this.#start(() => this.#finish(level));
  }

  /** Deletes the node after all its known children were removed. */
  async #finish(level: Level): Promise<void> {
    const { path, parent } = level;
    if (!parent) return;
    const [node] = await this.#approve([{ path, level: parent, mayBeGone: false }]);
    if (!node) return;
    const outcome = await this.#delete(node);
    if (outcome !== 'not-empty') {
      this.#finishChild(parent, outcome === 'denied');
      return;
    }
    const names = await this.#childrenOf(path);
    level.rounds += 1;
    if (names === 'denied' || level.rounds > MAX_ROUNDS) {
      this.#failures.add(
        path,
        names === 'denied' ? accessDeniedError('listing the children', path) : neverEmptyError(path),
      );
      this.#finishChild(parent, true);
    } else if (names.length === 0) {
      await this.#finish(level);
    } else {
      level.names = names;
      level.nextIndex = 0;
      this.#levels.push(level);
    }
  }

  async #childrenOf(path: string, count?: number): Promise<readonly string[] | 'denied'> {
    try {
      return (await this.#session.children(path, listingOptions(count))).children;
    } catch (error) {
      if (hasReason(error, 'no-node')) return [];
      if (hasReason(error, 'no-auth')) return 'denied';
      throw error;
    }
  }

  async #delete({ path, version, mayBeGone }: ApprovedNode): Promise<'removed' | 'not-empty' | 'denied'> {
    try {
      await this.#session.delete(path, { version });
    } catch (error) {
      if (hasReason(error, 'not-empty')) return 'not-empty';
      if (!hasReason(error, 'no-node')) {
        if (!concernsNodeOnly(error)) throw error;
        this.#failures.add(path, hasReason(error, 'bad-version') ? new StalePlanError(path, 'changed') : error);
        return 'denied';
      }
      if (!mayBeGone) return 'removed';
    }
    this.#onRemoved(path);
    return 'removed';
  }
}

function neverEmptyError(path: string): ZkdError {
  return new ZkdError('conflict', `Znode "${path}" cannot be removed: another client keeps creating children in it`, {
    details: { reason: 'not-empty', path },
  });
}
