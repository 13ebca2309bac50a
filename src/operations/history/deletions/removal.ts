/**
 * One removal, which grows backwards from its last delete. This file decides where a removal starts. Pure.
 *
 * A recursive delete removes children before their parents, at a steady pace, and its session does nothing else in that
 * tree. The logs do not show where one starts, so each break in that shape is a possible start.
 */
import { commonAncestor, isWithin } from '../../../znodes/index.js';
import { epochOf, parentPath } from '../../../zookeeper/index.js';
import { LONG_PAUSE_MS, SHORT_PAUSE_MS } from './clean-up.js';
import type { Activity, Delete } from './steps.js';

/** The longest pause between two trees of one removal, unless an election lies between them. */
export const MAX_PAUSE_MS = 60_000;
/** A delete that is at most this much older than a removal may be part of the same mistake. */
export const RETRY_WINDOW_MS = 600_000;
/** An interval is a pause only if it is this many times as long as the average. */
const PAUSE_FACTOR = 4;
/** An application that waits between its clean-up and a removal does so for at least this long. */
export const IDLE_PAUSE_MS = 200;
/** An unclear removal is followed through this many rounds of clean-up. */
const MAX_CLEAN_UPS = 3;
/** It is also followed until its znodes have been replaced this often, which is more than a client retries. */
const MAX_GENERATIONS = 50;

/** A point within the removal at which it may have started. */
export interface Break {
  /** The number of deletes after this point. */
  readonly count: number;
  readonly pauseMs: number;
  /** Whether the earlier deletes look like something else. */
  readonly isLikely: boolean;
}

export interface SessionFacts {
  /** Whether the session has also written to the tree. Then its earlier deletes may be its usual work. */
  readonly isApplication: boolean;
  /** Whether the caller has no deletes from before the start, so that the search needs no limit. */
  readonly isStartKnown: boolean;
}

/** What lies between an earlier delete and the removal. */
interface Interval {
  readonly durationMs: number;
  readonly hasElection: boolean;
  readonly hasActivity: boolean;
}

export class Removal {
  /** The deletes, from the latest to the earliest. */
  readonly deletes: Delete[] = [];
  readonly breaks: Break[] = [];
  /** For each point after which one of the deleted znodes was created, the number of deletes after it. */
  readonly generations: number[] = [];
  hasEnded = false;
  #first: Delete;
  /** The common ancestor of all deleted znodes. */
  #area: string;
  /** The number of `activities` that are later than the first delete. */
  #activityCount = 0;
  #newestCreation = 0n;
  /** The intervals between the transactions, without pauses and elections. */
  readonly #intervals = { count: 0, totalMs: 0 };
  /** The parents of the deleted znodes. They are kept only for an application. */
  readonly #parents = new Set<string>();
  #hasPassedActivity = false;
  #cleanUpCount = 0;

  /** `activities` has what the session has done, from the latest on, and grows as the caller goes backwards. */
  constructor(
    readonly last: Delete,
    private readonly activities: readonly Activity[],
    readonly session: SessionFacts,
  ) {
    this.#first = last;
    this.#area = last.path;
    this.#add(last);
  }

  get first(): Delete {
    return this.#first;
  }

  get area(): string {
    return this.#area;
  }

  /** Adds an earlier delete of the same transaction as the first one. A transaction is never split. */
  addFromSameTransaction(step: Delete): void {
    this.#add(step);
  }

  /** Adds an earlier delete below `root`, a znode that this removal deletes, unless the removal starts after it. */
  addDescendant(step: Delete, root: string): boolean {
    const interval = this.#measure(step, root);
    const isTooOld = interval.durationMs > RETRY_WINDOW_MS && !interval.hasElection;
    this.hasEnded ||= isTooOld || step.path === root || this.#followsCleanUp(step, interval);
    return this.#addEarlier(step, interval, this.#isRevisit(step));
  }

  /** Adds the earlier delete of another tree if the session has gone straight from one to the other. */
  addTree(step: Delete): boolean {
    const interval = this.#measure(step, commonAncestor(this.#area, step.path));
    const maxPauseMs = interval.hasElection ? RETRY_WINDOW_MS : MAX_PAUSE_MS;
    if (interval.hasActivity || interval.durationMs > maxPauseMs) return false;
    const entersCleanUp = step.burst.isCleanUp && !this.#first.burst.isCleanUp && !this.last.burst.isCleanUp;
    return this.#addEarlier(step, interval, entersCleanUp);
  }

  get #knowsPace(): boolean {
    return this.#intervals.count > 1;
  }

  #measure({ transaction }: Delete, area: string): Interval {
    const next = this.#first.transaction;
    return {
      durationMs: next.timeMs - transaction.timeMs,
      hasElection: epochOf(next.zxid) !== epochOf(transaction.zxid),
      hasActivity: this.activities.slice(this.#activityCount).some(({ path }) => isWithin(area, path)),
    };
  }

  #isPause({ burst }: Delete, { durationMs, hasElection, hasActivity }: Interval): boolean {
    if (hasElection && durationMs <= RETRY_WINDOW_MS) return false;
    const { count, totalMs } = this.#intervals;
    if (durationMs * count < PAUSE_FACTOR * totalMs) return false;
    if (hasActivity) return durationMs > SHORT_PAUSE_MS;
    return durationMs > (burst.isCleanUp || this.session.isApplication ? IDLE_PAUSE_MS : LONG_PAUSE_MS);
  }

  /** Returns whether the session has left the parent after this delete, and returned for more of its children. */
  #isRevisit({ path }: Delete): boolean {
    const parent = parentPath(path) ?? '/';
    return this.#parents.has(parent) && !isWithin(parent, this.#first.path);
  }

  /** Returns whether the session was still using and cleaning up the tree at this delete, and stopped afterwards. */
  #followsCleanUp(step: Delete, interval: Interval): boolean {
    if (!step.burst.isCleanUp || !interval.hasActivity || !this.#isPause(step, interval)) return false;
    if (!this.#hasPassedActivity && this.#knowsPace) return true;
    // This may be just a slow request, while another thread writes to the tree.
    this.#cleanUpCount += 1;
    return this.#cleanUpCount >= MAX_CLEAN_UPS && !this.session.isStartKnown;
  }

  /** `changesShape` tells whether the order or the kind of the deletes changes here. */
  #addEarlier(step: Delete, interval: Interval, changesShape: boolean): boolean {
    const isOlderGeneration = step.transaction.zxid < this.#newestCreation;
    this.hasEnded ||= isOlderGeneration && this.generations.length >= MAX_GENERATIONS && !this.session.isStartKnown;
    if (this.hasEnded) return false;
    if (isOlderGeneration) {
      this.generations.push(this.deletes.length);
      this.#newestCreation = 0n;
    }
    this.#recordInterval(step, interval, changesShape);
    this.#add(step);
    return true;
  }

  #recordInterval(step: Delete, interval: Interval, changesShape: boolean): void {
    const { durationMs, hasActivity, hasElection } = interval;
    const isPause = this.#isPause(step, interval);
    const isLastActivity = hasActivity && !this.#hasPassedActivity;
    this.#hasPassedActivity ||= hasActivity;
    if (isPause || isLastActivity || changesShape) {
      const hasStopped = isPause && hasActivity && this.#knowsPace;
      const isLikely = step.burst.isCleanUp ? !step.burst.isLargest || isPause : hasStopped || changesShape;
      this.breaks.push({ count: this.deletes.length, pauseMs: durationMs, isLikely });
    } else if (!hasElection) {
      this.#intervals.count += 1;
      this.#intervals.totalMs += durationMs;
    }
  }

  #add(step: Delete): void {
    this.deletes.push(step);
    this.#first = step;
    if (this.session.isApplication) this.#parents.add(parentPath(step.path) ?? '/');
    this.#area = commonAncestor(this.#area, step.path);
    this.#activityCount = this.activities.length;
    if (step.createdZxid > this.#newestCreation) this.#newestCreation = step.createdZxid;
  }
}
