/**
 * Sorts any number of items into tree order, and combines those with the same path. It is an external merge
 * sort: whenever the items in memory reach the limit, they are stored as a sorted run.
 */
import { pairByPath } from './pair-by-path.js';
import { sortKeyOf } from '../tree/tree-path.js';
import type { Scratch } from '../spool/scratch.js';
import { Spool, type Codec } from '../spool/spool.js';

export interface SortRules<Item> extends Codec<Item> {
  /** Combines two items with the same path. It must be associative, because the runs are combined separately. */
  combine(earlier: Item, later: Item): Item;
  /** Whether the item can be dropped if no earlier one has its path. */
  isVoid(item: Item): boolean;
  /** Estimates the memory that the item takes. */
  sizeOf(item: Item): number;
}

type Items<Item> = AsyncGenerator<Item, void, undefined>;

/** The maximum number of runs to merge at once. A merge holds one block per run, which can be as large as a znode. */
const MAX_RUNS = 64;

export class PathSorter<Item extends { readonly path: string }> {
  /** The items in memory, by the sort keys of their paths. */
  readonly #inMemory = new Map<string, Item>();
  #bytesInMemory = 0;
  /** The sorted runs that have been stored, the oldest first. */
  #runs: Spool<Item>[] = [];

  constructor(
    private readonly scratch: Scratch,
    private readonly rules: SortRules<Item>,
  ) {}

  add(item: Item): void {
    const key = sortKeyOf(item.path);
    const earlier = this.#inMemory.get(key);
    const combined = earlier ? this.rules.combine(earlier, item) : item;
    if (earlier) this.#bytesInMemory -= this.rules.sizeOf(earlier);
    if (this.#runs.length === 0 && this.rules.isVoid(combined)) {
      this.#inMemory.delete(key);
      return;
    }
    this.#inMemory.set(key, combined);
    this.#bytesInMemory += this.rules.sizeOf(combined);
    if (this.#bytesInMemory > this.scratch.memoryBytes) this.#storeRun();
  }

  /** Whether {@link finish} has to read and write all items once more. */
  get needsMergePass(): boolean {
    return this.#runs.length >= MAX_RUNS;
  }

  /** Returns a function that reads the sorted items, without those for which `isVoid` is true. */
  async finish(signal: AbortSignal): Promise<() => Items<Item>> {
    this.#storeRun();
    while (this.#runs.length > MAX_RUNS) await this.#reduceRuns(signal);
    return () => this.#read();
  }

  #storeRun(): void {
    const run = new Spool(this.scratch, this.rules);
    for (const key of [...this.#inMemory.keys()].sort()) run.add(this.#inMemory.get(key) as Item);
    run.flush();
    this.#runs.push(run);
    this.#inMemory.clear();
    this.#bytesInMemory = 0;
  }

  async #reduceRuns(signal: AbortSignal): Promise<void> {
    const groupSize = Math.min(MAX_RUNS, Math.ceil(this.#runs.length / MAX_RUNS));
    const longerRuns: Spool<Item>[] = [];
    while (this.#runs.length > 0) {
      const run = new Spool(this.scratch, this.rules);
      for await (const item of this.#merge(this.#runs.splice(0, groupSize))) {
        signal.throwIfAborted();
        run.add(item);
      }
      run.flush();
      longerRuns.push(run);
    }
    this.#runs = longerRuns;
  }

  async *#read(): Items<Item> {
    for await (const item of this.#merge(this.#runs)) if (!this.rules.isVoid(item)) yield item;
  }

  #merge(runs: readonly Spool<Item>[]): Items<Item> {
    const [first] = runs;
    if (first && runs.length === 1) return first[Symbol.asyncIterator]();
    const half = runs.length >>> 1;
    return this.#mergeTwo(this.#merge(runs.slice(0, half)), this.#merge(runs.slice(half)));
  }

  async *#mergeTwo(earlier: Items<Item>, later: Items<Item>): Items<Item> {
    for await (const { left, right } of pairByPath(earlier, later)) {
      const item = left && right ? this.rules.combine(left, right) : (left ?? right);
      if (item) yield item;
    }
  }
}
