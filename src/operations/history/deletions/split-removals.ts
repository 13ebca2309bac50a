/** Splits the deletes of one session into removals, going backwards from its last delete. Pure. */
import { parentPath } from '../../../zookeeper/index.js';
import { SHORT_PAUSE_MS, type DeleteBurst } from './clean-up.js';
import { Removal, type SessionFacts } from './removal.js';
import { groupIntoTrees, isDelete, type Activity, type Delete, type Step } from './steps.js';

interface SplitOptions extends SessionFacts {
  /** The root of the tree that the user has named. Its delete is never a clean-up. */
  readonly root: string;
}

/** Returns the removals, sorted from the latest to the earliest by their last deletes. */
export function splitRemovals(steps: readonly Step[], options: SplitOptions): Removal[] {
  const removals = new Splitter(options, new Set()).split(steps);
  const adjoining = findAdjoiningCleanUps(steps, removals, options.root);
  return adjoining.size === 0 ? removals : new Splitter(options, adjoining).split(steps);
}

/**
 * Finds the bursts that look like a clean-up, but may be part of the removal next to them. A recursive delete that
 * stops halfway leaves the parents, so its deletes below some of them look like the application's own.
 */
function findAdjoiningCleanUps(steps: readonly Step[], removals: readonly Removal[], root: string): Set<DeleteBurst> {
  const unusual = removals.filter(({ last }) => !isCleanUp(last, root));
  const adjoining = new Set<DeleteBurst>();
  if (unusual.length === 0 || unusual.length === removals.length) return adjoining;
  const firstDeletes = new Set(unusual.map(({ first }) => first));
  const inForests = new Set(unusual.flatMap(({ deletes }) => (groupIntoTrees(deletes).length > 1 ? deletes : [])));
  const byEnds = new Map<Delete, DeleteBurst>();
  for (const { first, last } of removals.filter((removal) => isCleanUp(removal.last, root))) {
    byEnds.set(first, last.burst);
    byEnds.set(last, last.burst);
  }
  for (const [index, later] of steps.entries()) {
    const earlier = steps[index - 1];
    if (!earlier || !isDelete(earlier) || !isDelete(later)) continue;
    if (later.transaction.timeMs - earlier.transaction.timeMs > SHORT_PAUSE_MS) continue;
    const before = byEnds.get(earlier);
    const after = byEnds.get(later);
    // This only adds a possible start. Elsewhere, the user has no choice, so the burst has to stand out.
    if (before && firstDeletes.has(later)) adjoining.add(before);
    if (before?.isLargest && inForests.has(later)) adjoining.add(before);
    if (after?.isLargest && inForests.has(earlier)) adjoining.add(after);
  }
  return adjoining;
}

export const isCleanUp = ({ path, burst }: Delete, root: string): boolean => path !== root && burst.isCleanUp;

class Splitter {
  readonly #removals: Removal[] = [];
  readonly #activities: Activity[] = [];
  /** The removals by the roots of their trees. */
  readonly #byRoot = new Map<string, Removal>();
  /** An application may clean up one tree while it removes another, so each kind continues only its own kind. */
  readonly #current: { cleanUp?: Removal; other?: Removal } = {};
  #previous: Removal | undefined;

  constructor(
    private readonly options: SplitOptions,
    private readonly adjoining: ReadonlySet<DeleteBurst>,
  ) {}

  split(steps: readonly Step[]): Removal[] {
    for (const step of steps.toReversed()) {
      if (isDelete(step)) this.#previous = this.#addDelete(step);
      else this.#activities.push(step);
    }
    return this.#removals;
  }

  #addDelete(step: Delete): Removal {
    const tree = this.#findTree(step.path);
    const previous = this.#previous;
    if (previous?.first.transaction === step.transaction) {
      previous.addFromSameTransaction(step);
      if (!tree) this.#byRoot.set(step.path, previous);
      return previous;
    }
    if (tree?.removal.addDescendant(step, tree.root)) return tree.removal;
    const kind = isCleanUp(step, this.options.root) && !this.adjoining.has(step.burst) ? 'cleanUp' : 'other';
    const current = this.#current[kind];
    const removal = current?.addTree(step) ? current : this.#start(step);
    this.#current[kind] = removal;
    this.#byRoot.set(step.path, removal);
    return removal;
  }

  /** Finds the deleted tree that contains a path, among the removals that may reach further back. */
  #findTree(path: string): { readonly root: string; readonly removal: Removal } | undefined {
    for (let root: string | null = path; root !== null; root = parentPath(root)) {
      const removal = this.#byRoot.get(root);
      if (removal && !removal.hasEnded) return { root, removal };
    }
    return undefined;
  }

  #start(step: Delete): Removal {
    const removal = new Removal(step, this.#activities, this.options);
    this.#removals.push(removal);
    return removal;
  }
}
