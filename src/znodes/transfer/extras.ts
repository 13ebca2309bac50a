/**
 * Collects and prunes extra znodes, which exist only in the target of a mirror or a restore. Pruning never removes an
 * ephemeral znode or its parents: if a held lock were removed, a second client could acquire it.
 */
import { inBatches } from '../../runtime/async/in-batches.js';
import { parentPath, type NodeKind, type ZooKeeperSession } from '../../zookeeper/index.js';
import { IndexedSpool } from '../spool/indexed-spool.js';
import { readRevision, writeRevision } from '../spool/revision-codec.js';
import { Scratch } from '../spool/scratch.js';
import type { Codec } from '../spool/spool.js';
import type { ApplicationCheck } from '../tree/application-check.js';
import { accessDeniedError, type Failures } from '../tree/failures.js';
import { createRemovalGuard, type PlannedRemovals } from '../tree/removal-guard.js';
import { removeTrees } from '../tree/removal.js';
import type { Revision } from '../tree/revision.js';
import { comparePaths, isWithin } from '../tree/tree-path.js';

export interface KeptExtras {
  /** Extra znodes that were not removed because they are ephemeral, or are unreadable and could be ephemeral. */
  readonly keptEphemerals: readonly string[];
  /** Extra znodes that were not removed because an ephemeral znode is below them. */
  readonly keptParents: readonly string[];
}

interface PruneOptions {
  /** Whether to keep persistent znodes that were created or changed after the plan was made. */
  readonly checksRevisions: boolean;
  readonly signal: AbortSignal | undefined;
  readonly onRemoved: (path: string) => void;
}

interface Extra {
  readonly path: string;
  readonly revision: Revision | null;
}

const EXTRA_CODEC: Codec<Extra> = {
  write: (writer, { path, revision }) => writeRevision(writer.string(path), revision),
  read: (reader) => ({ path: reader.string(), revision: readRevision(reader) }),
};

const ROOTS_PER_BATCH = 1000;

export class Extras {
  readonly #persistent: IndexedSpool<Extra>;
  #persistentCount = 0;
  /** The root of the extra subtree that was added last. */
  #lastRoot: string | undefined;
  /** The extra ephemeral znodes whose parents also exist in the source. */
  readonly #topEphemerals: string[] = [];
  /** The ephemeral znodes inside extra subtrees. */
  readonly #innerEphemerals = new Set<string>();
  readonly #ephemeralParents = new Set<string>();
  /** The unreadable znodes inside extra subtrees. */
  readonly #unreadable: string[] = [];
  /** The extra znodes that cannot be pruned, because an ephemeral or unreadable znode is below them. */
  readonly #blocked = new Set<string>();

  constructor(scratch: Scratch = new Scratch(Infinity)) {
    this.#persistent = new IndexedSpool(scratch, EXTRA_CODEC);
  }

  /** Adds a znode. Call it in tree order. `kind` is null if the znode may not be read. */
  add(path: string, kind: NodeKind | null, revision: Revision | null = null): void {
    const root = this.#lastRoot !== undefined && isWithin(this.#lastRoot, path) ? this.#lastRoot : undefined;
    if (kind !== null && kind !== 'ephemeral') {
      this.#persistent.add({ path, revision });
      this.#persistentCount += 1;
      this.#lastRoot = root ?? path;
    } else if (root === undefined) {
      this.#topEphemerals.push(path);
    } else {
      for (const parent of parentsUpTo(root, path)) this.#blocked.add(parent);
      if (kind === null) this.#unreadable.push(path);
      else this.#keepEphemeral(root, path);
    }
  }

  get kept(): KeptExtras {
    return {
      keptEphemerals: [...this.#topEphemerals, ...this.#innerEphemerals].sort(comparePaths),
      keptParents: [...this.#ephemeralParents].sort(comparePaths),
    };
  }

  /** The number of znodes that pruning would remove. */
  get removableCount(): number {
    return this.#persistentCount - this.#blocked.size;
  }

  /** Whether pruning would keep this extra znode because an ephemeral or unreadable znode is below it. */
  isBlocked(path: string): boolean {
    return this.#blocked.has(path);
  }

  /** The znodes that pruning would remove. */
  readonly planned: PlannedRemovals = {
    get: async (path) => (this.isBlocked(path) ? undefined : (await this.#persistent.find(path))?.revision),
  };

  /** Tells the check about the znodes that pruning would remove. */
  async noteRemovals(check: ApplicationCheck): Promise<void> {
    for await (const { path } of this.#persistent) if (!this.isBlocked(path)) check.remove(path);
  }

  /** Reports the znodes that pruning would remove. Adds the znodes that pruning would fail to remove to `failures`. */
  async preview(failures: Failures, { signal, onRemoved }: PruneOptions): Promise<void> {
    for (const path of this.#unreadable) failures.add(path, accessDeniedError('the check before the removal', path));
    for await (const { path } of this.#persistent) {
      signal?.throwIfAborted();
      if (!this.isBlocked(path)) onRemoved(path);
    }
  }

  async prune(session: ZooKeeperSession, failures: Failures, options: PruneOptions): Promise<void> {
    const { checksRevisions, signal, onRemoved } = options;
    const planned = checksRevisions ? this.planned : undefined;
    if (!planned) {
      // The removal reports the ephemeral znodes again if they still exist.
      this.#innerEphemerals.clear();
      this.#ephemeralParents.clear();
    }
    // A plan never removes the parents of ephemeral znodes, even if the ephemeral znodes have disappeared since it was
    // made.
    for await (const roots of inBatches(this.#readRoots({ skipsBlocked: checksRevisions }), ROOTS_PER_BATCH)) {
      const onEphemeral = (path: string): void =>
        this.#keepEphemeral(roots.find((root) => isWithin(root, path)) ?? path, path);
      const guard = createRemovalGuard(session, failures, { planned, onEphemeral });
      await removeTrees(session, roots, failures, { signal, onRemoved, guard });
    }
  }

  #keepEphemeral(root: string, path: string): void {
    this.#innerEphemerals.add(path);
    for (const parent of parentsUpTo(root, path)) this.#ephemeralParents.add(parent);
  }

  /** Yields the roots of the extra subtrees. */
  async *#readRoots({ skipsBlocked }: { readonly skipsBlocked: boolean }): AsyncGenerator<string, void, undefined> {
    let lastRoot: string | undefined;
    for await (const { path } of this.#persistent) {
      if (skipsBlocked && this.isBlocked(path)) continue;
      if (lastRoot !== undefined && isWithin(lastRoot, path)) continue;
      lastRoot = path;
      yield path;
    }
  }
}

/** Returns the ancestors of `path`, up to and including `root`. */
function parentsUpTo(root: string, path: string): string[] {
  const parents: string[] = [];
  for (let parent = parentPath(path); parent !== null && isWithin(root, parent); parent = parentPath(parent))
    parents.push(parent);
  return parents;
}
