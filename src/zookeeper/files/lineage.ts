/**
 * Determines which transactions precede which. A higher zxid does not imply a longer history, because an epoch
 * continues from the data of its leader, and leaves out whatever other servers have logged after that. Pure.
 */
import { counterOf, epochOf, isTransaction } from '../four-letter-words.js';
import { checkContinuity } from './continuity.js';
import type { Evidence } from './evidence.js';
import { findFailover, findForks, isLoss, type Fork } from './forks.js';
import { maxZxid } from './inventory.js';

export class Lineage {
  readonly #evidence: Evidence;
  /** The forks, starting with the earliest. */
  readonly #forks: readonly Fork[];
  readonly #paths = new Map<number, readonly Fork[]>();

  constructor(evidence: Evidence) {
    this.#evidence = evidence;
    this.#forks = findForks(evidence);
  }

  /** Returns the forks that lead to a zxid, starting with the latest. */
  #forksBefore(tip: bigint): readonly Fork[] {
    const known = this.#paths.get(epochOf(tip));
    if (known) return known;
    const forks: Fork[] = [];
    for (const fork of this.#forks.toReversed()) if (fork.epoch <= epochOf(forks.at(-1)?.from ?? tip)) forks.push(fork);
    this.#paths.set(epochOf(tip), forks);
    return forks;
  }

  /** Returns the zxid up to which the history that ends at `tip` includes the transactions of an epoch. */
  includedUntil(tip: bigint, epoch: number): bigint {
    return this.#forksBefore(tip).findLast((fork) => fork.epoch > epoch)?.from ?? tip;
  }

  /** Returns how far the history that ends at `tip` has left out nothing that was probably acknowledged. */
  intactUntil(tip: bigint): bigint {
    return this.#forksBefore(tip).findLast(({ isLoss }) => isLoss)?.from ?? tip;
  }

  /** Returns whether a new epoch that continued from a zxid would be a loss, and not an ordinary failover. */
  wouldLoseWrites(from: bigint): boolean {
    const epoch = epochOf(maxZxid(this.#evidence.reached)) + 1;
    return isLoss({ epoch, from }, this.#forks, this.#evidence);
  }

  /** Returns the failover that has dropped a transaction, if it was only a proposal. */
  findFailover(zxid: bigint): Fork | undefined {
    return findFailover(this.#forks, zxid);
  }

  /** Returns the zxid itself, or the last transaction before it that no failover has dropped. */
  skipProposals(zxid: bigint): bigint {
    const failover = this.findFailover(zxid);
    return failover ? this.skipProposals(failover.from) : zxid;
  }

  /** Returns whether the files show how much of an epoch a later one has kept. */
  hasKnownEnd(epoch: number): boolean {
    const starts = [...Array.from(this.#evidence.starts, ([later, from]) => ({ epoch: later, from })), ...this.#forks];
    return starts.some((start) => epochOf(start.from) <= epoch && epoch < start.epoch);
  }

  /** Returns whether some log shows that `next` starts an epoch, and that this epoch continues from `last`. */
  isKnownStart(last: bigint, next: bigint): boolean {
    return counterOf(next) === 1n && this.#evidence.starts.get(epochOf(next)) === last;
  }

  /**
   * Returns whether a server that was at `last` has nothing too much and nothing missing if it applies `next`.
   * `isDirect` says that it did nothing in between, as far as its own files show.
   */
  continues(last: bigint, next: bigint, isDirect: boolean): boolean {
    const start = counterOf(next) === 1n ? this.#evidence.starts.get(epochOf(next)) : undefined;
    if (start === undefined || next <= last + 1n)
      return checkContinuity(last, next, { reached: this.#evidence.reached, isLogIntact: isDirect }) === 'continuous';
    const followsEmptyEpoch = last > start && !isTransaction(last);
    return last === start || (isDirect && followsEmptyEpoch);
  }
}
