/** Splits the deletes of one session into removals, going backwards from its last delete. Pure. */
import { parentPath } from '../../../zookeeper/index.js';
import { Removal } from './removal.js';
import { isDelete, type Activity, type Delete, type Step } from './steps.js';

interface SplitOptions {
  /** The root of the tree that the user has named. Its delete is never a clean-up. */
  readonly root: string;
  readonly isStartKnown: boolean;
}

/** Returns the removals, sorted from the latest to the earliest by their last deletes. */
export function splitRemovals(steps: readonly Step[], options: SplitOptions): Removal[] {
  const splitter = new Splitter(options);
  for (const step of steps.toReversed()) splitter.add(step);
  return splitter.removals;
}

export const isCleanUp = ({ path, burst }: Delete, root: string): boolean => path !== root && burst.isCleanUp;

class Splitter {
  readonly removals: Removal[] = [];
  readonly #activities: Activity[] = [];
  /** The removals by the roots of their trees. */
  readonly #byRoot = new Map<string, Removal>();
  /** An application may clean up one tree while it removes another, so each kind continues only its own kind. */
  readonly #current: { cleanUp?: Removal; other?: Removal } = {};
  #previous: Removal | undefined;

  constructor(private readonly options: SplitOptions) {}

  add(step: Step): void {
    if (isDelete(step)) this.#previous = this.#addDelete(step);
    else this.#activities.push(step);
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
    const kind = isCleanUp(step, this.options.root) ? 'cleanUp' : 'other';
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
    const removal = new Removal(step, this.#activities, this.options.isStartKnown);
    this.removals.push(removal);
    return removal;
  }
}
