/**
 * Determines which transactions precede which. A higher zxid does not imply a longer history, because servers that
 * restart with less data elect a higher epoch, which continues from that data. Pure.
 */
import { counterOf, epochOf, isTransaction } from '../four-letter-words.js';
import { maxZxid, rangesOf, zxidsOf, type Inventory } from './inventory.js';

/** What is known about an ensemble's history besides its files. */
export interface KnownHistory {
  /** Transactions that were committed before any data was lost. */
  readonly committed: readonly bigint[];
  /** Set if the servers are known to have restarted with less data: the zxid from which they continued. */
  readonly restartedFrom?: bigint;
}

/** An epoch that has left out known transactions. */
interface Fork {
  readonly epoch: number;
  /** The last transaction that the epoch has kept. */
  readonly from: bigint;
}

export class Lineage {
  /** The last transaction before each epoch, for the epochs whose start is in some log. */
  readonly #starts = new Map<number, bigint>();
  /** The forks, starting with the latest. */
  readonly #forks: readonly Fork[];
  readonly #committed: readonly bigint[];

  constructor(inventories: readonly Inventory[], { committed, restartedFrom }: KnownHistory) {
    this.#committed = committed;
    for (const inventory of inventories) this.#addStarts(inventory);
    const known = [...committed, ...inventories.flatMap(zxidsOf)].filter(isTransaction);
    const forks = Array.from(this.#starts, ([epoch, from]): Fork => ({ epoch, from }))
      .filter(({ epoch }) => !this.#isVerified(epoch))
      .filter(({ epoch, from }) => known.some((zxid) => zxid > from && epochOf(zxid) < epoch))
      .sort((a, b) => b.epoch - a.epoch);
    const nextEpoch = epochOf(maxZxid(committed)) + 1;
    const isForkUnlogged = forks.length === 0 && restartedFrom !== undefined;
    this.#forks = isForkUnlogged ? [{ epoch: nextEpoch, from: restartedFrom }] : forks;
  }

  #addStarts(inventory: Inventory): void {
    const zxids = zxidsOf(inventory);
    for (const { first } of rangesOf(inventory)) {
      const earlier = zxids.filter((zxid) => zxid < first);
      const epoch = epochOf(first);
      const previous = maxZxid(earlier);
      // A server that has received a snapshot in this epoch does not show how the epoch started.
      if (counterOf(first) !== 1n || earlier.length === 0 || epochOf(previous) === epoch) continue;
      // One server may have lost a log that another one still has.
      this.#starts.set(epoch, maxZxid([previous, this.#starts.get(epoch) ?? 0n]));
    }
  }

  /** Returns whether an epoch is known to have started with all committed transactions. */
  #isVerified(epoch: number): boolean {
    return epoch <= epochOf(maxZxid(this.#committed));
  }

  /** Returns the forks that lead to a zxid, starting with the latest. */
  #forksBefore(tip: bigint): Fork[] {
    const forks: Fork[] = [];
    for (const fork of this.#forks) if (fork.epoch <= epochOf(forks.at(-1)?.from ?? tip)) forks.push(fork);
    return forks;
  }

  /** Returns whether the history that ends at `tip` includes a transaction. */
  includes(tip: bigint, zxid: bigint): boolean {
    return zxid <= tip && this.#forksBefore(tip).every(({ epoch, from }) => zxid <= from || epochOf(zxid) >= epoch);
  }

  /** Returns how far the history that ends at `tip` has left out nothing. */
  intactUntil(tip: bigint): bigint {
    return this.#forksBefore(tip).at(-1)?.from ?? tip;
  }

  /** Returns the transactions that the history of a zxid's epoch is known to include. */
  reachedBy(zxid: bigint): bigint[] {
    const epoch = epochOf(zxid);
    return [this.#starts.get(epoch) ?? 0n, ...(this.#isVerified(epoch) ? this.#committed : [])];
  }
}
