/**
 * One removal, which grows backwards from its last delete. This file decides where a removal starts. Pure.
 *
 * A recursive delete removes children before their parents, at a steady pace, and its session does nothing else in that
 * tree. The logs do not show where one starts, so each break in that shape is a possible start.
 */
import { commonAncestor, isWithin } from '../../../znodes/index.js';
import { epochOf } from '../../../zookeeper/index.js';
import { LONG_PAUSE_MS, SHORT_PAUSE_MS } from './clean-up.js';
import type { Activity, Delete } from './steps.js';

/** The longest pause between two trees of one removal, unless an election lies between them. */
export const MAX_PAUSE_MS = 60_000;
/** A delete that is at most this much older than a removal may be part of the same mistake. */
export const RETRY_WINDOW_MS = 600_000;
/** An interval is a pause only if it is this many times as long as the average. */
const PAUSE_FACTOR = 4;
/** An application that does nothing else between its clean-up and a removal waits at least this long. */
const IDLE_PAUSE_MS = 200;
/** An unclear removal is followed through this many rounds of clean-up. */
const MAX_CLEAN_UPS = 3;
/** It is also followed until its znodes have been replaced this often, which is more than a client retries. */
const MAX_GENERATIONS = 50;

/** A point within the removal at which it may have started. */
export interface Break {
  /** The number of deletes after this point. */
  readonly count: number;
  readonly pauseMs: number;
  /** Whether more than a pause suggests that the earlier deletes are something else. */
  readonly isLikely: boolean;
}

/** What lies between an earlier delete and the removal. */
interface Interval {
  readonly durationMs: number;
  readonly hasElection: boolean;
  readonly hasActivity: boolean;
}

export class Removal {
  /** The deletes, from the latest to the earliest. */
  readonly deletes: Delete[];
  readonly breaks: Break[] = [];
  /** For each point after which one of the deleted znodes was created, the number of deletes after it. */
  readonly generations: number[] = [];
  hasEnded = false;
  #first: Delete;
  /** The common ancestor of all deleted znodes. */
  #area: string;
  /** The number of `activities` that are later than the first delete. */
  #activityCount: number;
  #newestCreation: bigint;
  /** The intervals between the transactions, without pauses and elections. */
  readonly #intervals = { count: 0, totalMs: 0 };
  #hasPassedActivity = false;
  #cleanUpCount = 0;

  /**
   * `activities` has what the session has done, from the latest on, and grows as the caller goes backwards. With
   * `isStartKnown`, the caller has no deletes from before the start, so the search needs no limit.
   */
  constructor(
    readonly last: Delete,
    private readonly activities: readonly Activity[],
    private readonly isStartKnown: boolean,
  ) {
    this.deletes = [last];
    this.#first = last;
    this.#area = last.path;
    this.#activityCount = activities.length;
    this.#newestCreation = last.createdZxid;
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
    return this.#addEarlier(step, interval);
  }

  /** Adds the earlier delete of another tree if the session has gone straight from one to the other. */
  addTree(step: Delete): boolean {
    const interval = this.#measure(step, commonAncestor(this.#area, step.path));
    const maxPauseMs = interval.hasElection ? RETRY_WINDOW_MS : MAX_PAUSE_MS;
    if (interval.hasActivity || interval.durationMs > maxPauseMs) return false;
    return this.#addEarlier(step, interval);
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
    if (!burst.isCleanUp) return durationMs > LONG_PAUSE_MS;
    return durationMs > (hasActivity ? SHORT_PAUSE_MS : IDLE_PAUSE_MS);
  }

  /** Returns whether the session was still using and cleaning up the tree at this delete, and stopped afterwards. */
  #followsCleanUp(step: Delete, interval: Interval): boolean {
    if (!step.burst.isCleanUp || !interval.hasActivity || !this.#isPause(step, interval)) return false;
    if (!this.#hasPassedActivity) return true;
    // Another thread has written to the tree during the removal, so this may be just a slow request.
    this.#cleanUpCount += 1;
    return this.#cleanUpCount >= MAX_CLEAN_UPS && !this.isStartKnown;
  }

  #addEarlier(step: Delete, interval: Interval): boolean {
    const isOlderGeneration = step.transaction.zxid < this.#newestCreation;
    this.hasEnded ||= isOlderGeneration && this.generations.length >= MAX_GENERATIONS && !this.isStartKnown;
    if (this.hasEnded) return false;
    if (isOlderGeneration) {
      this.generations.push(this.deletes.length);
      this.#newestCreation = 0n;
    }
    const { durationMs, hasActivity, hasElection } = interval;
    const isLastActivity = hasActivity && !this.#hasPassedActivity;
    this.#hasPassedActivity ||= hasActivity;
    if (isLastActivity || this.#isPause(step, interval))
      this.breaks.push({
        count: this.deletes.length,
        pauseMs: durationMs,
        isLikely: hasActivity || step.burst.isCleanUp,
      });
    else if (!hasElection) this.#addInterval(durationMs);
    this.#add(step);
    return true;
  }

  #addInterval(durationMs: number): void {
    this.#intervals.count += 1;
    this.#intervals.totalMs += durationMs;
  }

  #add(step: Delete): void {
    this.deletes.push(step);
    this.#first = step;
    this.#area = commonAncestor(this.#area, step.path);
    this.#activityCount = this.activities.length;
    if (step.createdZxid > this.#newestCreation) this.#newestCreation = step.createdZxid;
  }
}
