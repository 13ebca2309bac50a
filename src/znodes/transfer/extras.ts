/**
 * The znodes that only the target of a mirror or a restore has. Pruning them never removes an ephemeral znode or its
 * parents: if a held lock were removed, a second client could acquire it.
 */
import { parentPath, type NodeKind, type ZooKeeperSession } from '../../zookeeper/index.js';
import { deniedFailure, type Failures } from '../tree/failures.js';
import { createRemovalGuard, type PlannedRemovals } from '../tree/removal-guard.js';
import { removeTrees } from '../tree/removal.js';
import { comparePaths, isWithin } from '../tree/tree-path.js';

export interface KeptExtras {
  /** Extra znodes that were not removed because they are ephemeral, or cannot be read and may be. */
  readonly keptEphemerals: readonly string[];
  /** Extra znodes that were not removed because an ephemeral znode is below them. */
  readonly keptParents: readonly string[];
}

interface PruneOptions {
  /** Without it, persistent znodes that appear or change meanwhile are removed, too. */
  readonly planned: PlannedRemovals | undefined;
  readonly signal: AbortSignal | undefined;
  readonly onRemoved: (path: string) => void;
}

export class Extras {
  /** The topmost persistent znodes. */
  readonly #roots = new Set<string>();
  #lastRoot: string | undefined;
  /** All persistent znodes, if a preview needs them. */
  readonly #persistent: string[] | undefined;
  readonly #ephemerals = new Set<string>();
  /** Znodes below a root that may not be read. */
  readonly #unreadable: string[] = [];

  constructor({ hasPreview }: { readonly hasPreview: boolean }) {
    this.#persistent = hasPreview ? [] : undefined;
  }

  /** Adds a znode. Call it in the order of a walk. `kind` is null if the znode may not be read. */
  add(path: string, kind: NodeKind | null): void {
    const isBelowRoot = this.#lastRoot !== undefined && isWithin(this.#lastRoot, path);
    if (kind === null && isBelowRoot) {
      this.#unreadable.push(path);
    } else if (kind === null || kind === 'ephemeral') {
      this.#ephemerals.add(path);
    } else {
      this.#persistent?.push(path);
      if (isBelowRoot) return;
      this.#roots.add(path);
      this.#lastRoot = path;
    }
  }

  get kept(): KeptExtras {
    return {
      keptEphemerals: [...this.#ephemerals].sort(comparePaths),
      keptParents: [...this.#parentsOf(this.#ephemerals)].sort(comparePaths),
    };
  }

  /** Returns the znodes that pruning would remove, and adds those for which it would fail to `failures`. */
  preview(failures?: Failures): string[] {
    for (const path of this.#unreadable) failures?.add(path, deniedFailure('the check before the removal', path));
    const parents = this.#parentsOf([...this.#ephemerals, ...this.#unreadable]);
    return (this.#persistent ?? []).filter((path) => !parents.has(path));
  }

  async prune(session: ZooKeeperSession, failures: Failures, options: PruneOptions): Promise<void> {
    const { planned, signal, onRemoved } = options;
    const guard = createRemovalGuard(session, failures, { planned, onEphemeral: (path) => this.#ephemerals.add(path) });
    if (planned) {
      // The plan does not have the parents of ephemeral znodes. They stay, even if those have gone since.
      const roots = [...planned.keys()].filter((path) => !planned.has(parentPath(path) ?? ''));
      await removeTrees(session, roots, failures, { signal, onRemoved, guard });
      return;
    }
    // The removal reports those again that still exist.
    for (const path of this.#ephemerals) if (this.#parentsOf([path]).size > 0) this.#ephemerals.delete(path);
    await removeTrees(session, [...this.#roots], failures, { signal, onRemoved, guard });
  }

  /** Returns the extra znodes above these. */
  #parentsOf(paths: Iterable<string>): Set<string> {
    const parents = new Set<string>();
    for (const path of paths) {
      const ancestors: string[] = [];
      for (let parent = parentPath(path); parent !== null; parent = parentPath(parent)) ancestors.push(parent);
      const rootIndex = ancestors.findIndex((ancestor) => this.#roots.has(ancestor));
      for (const ancestor of ancestors.slice(0, rootIndex + 1)) parents.add(ancestor);
    }
    return parents;
  }
}
