/**
 * Finds the latest run in a tree, for `history` to suggest its undo. A run is what one session writes without a pause,
 * as in an upload of files. Pure.
 */
import { commonAncestor, hasSequenceNumber } from '../../../znodes/index.js';
import type { LoggedChange } from '../../../zookeeper/files/index.js';
import type { TransactionStamp } from '../../data/index.js';
import { createsEphemeral, hasBookkeeping, isInTime, type Write } from './group-changes.js';

export interface RunSummary {
  readonly session: bigint;
  readonly first: TransactionStamp;
  readonly last: TransactionStamp;
  /** The smallest tree that has all written znodes. */
  readonly area: string;
  /** The number of writes. */
  readonly count: number;
  /** Whether it has replaced data or ACLs. Otherwise it has added znodes to an existing tree. */
  readonly hasOverwritten: boolean;
}

class Run implements RunSummary {
  last: Write;
  area: string;
  count = 0;
  hasOverwritten = false;
  isRequested = false;
  /** Whether it is the usual work of an application, which must not go back. */
  isBookkeeping = false;
  /** Whether its session has done such work outside of the tree since the last write. */
  precedesBookkeeping = false;
  /** Whether `area` was deleted after the run had written to it. */
  isGone = false;
  #hasSeveralNodes = false;
  #hasAdded = false;
  /** Whether the run has started with the creation of `area`. */
  #isNewTree = false;
  #firstOverwritten: string | undefined;

  constructor(
    readonly first: Write,
    path: string,
  ) {
    this.last = first;
    this.area = path;
  }

  get session(): bigint {
    return this.first.session;
  }

  /** Deletions and new trees have other commands. */
  get isWorthUndoing(): boolean {
    if (!this.isRequested || this.isBookkeeping || this.isGone || !this.#hasSeveralNodes) return false;
    return !this.#isNewTree && (this.hasOverwritten || this.#hasAdded);
  }

  add({ type, path }: LoggedChange): void {
    const area = commonAncestor(this.area, path);
    this.#hasSeveralNodes ||= path !== this.area;
    if (area !== this.area) this.#isNewTree = false;
    this.isGone = type === 'deleted' && path === area;
    if (this.count === 0) this.#isNewTree = type === 'created';
    this.area = area;
    this.count += 1;
    this.hasOverwritten ||= type === 'changed' || type === 'acl';
    // The producer of a queue adds znodes all the time.
    this.#hasAdded ||= type === 'created' && !hasSequenceNumber(path);
    if (type !== 'changed') return;
    // An upload writes each znode once, but an application returns to the same ones.
    this.isBookkeeping ||= path === this.#firstOverwritten;
    this.#firstOverwritten ??= path;
  }
}

export class LatestRuns {
  /** The runs that may continue, by session. The one with the oldest last write is the first. */
  readonly #open = new Map<bigint, Run>();
  #finished: Run[] = [];

  /** The latest run that has overwritten something, and a later one that has only added znodes. */
  get all(): RunSummary[] {
    return keepLatest([...this.#finished, ...this.#open.values()]).map(toSummary);
  }

  /** `changes` are all those of the transaction, and `written` those that an undo in the tree would revert. */
  add(write: Write, changes: readonly LoggedChange[], written: readonly LoggedChange[], isRequested: boolean): void {
    this.#finishPausedRuns(write);
    const run = this.#open.get(write.session) ?? new Run(write, written[0]?.path ?? '/');
    for (const change of written) run.add(change);
    run.last = write;
    run.isRequested ||= isRequested;
    run.isBookkeeping ||= run.precedesBookkeeping || createsEphemeral(changes) || hasBookkeeping(changes);
    this.#open.delete(write.session);
    this.#open.set(write.session, run);
  }

  /** Adds a transaction that has written nothing to undo in the tree. */
  addOtherWrite(session: bigint, changes: readonly LoggedChange[]): void {
    const run = this.#open.get(session);
    if (run) run.precedesBookkeeping ||= hasBookkeeping(changes);
  }

  /** Nothing is left of a run in a tree that has been deleted since. */
  forget(deleted: string): void {
    this.#finished = this.#finished.filter(({ area }) => area !== deleted);
    for (const run of this.#open.values()) if (run.area === deleted) run.isGone = true;
  }

  /** Ends the run of a session. */
  finish(session: bigint): void {
    const run = this.#open.get(session);
    if (!run) return;
    this.#open.delete(session);
    this.#finished = keepLatest([...this.#finished, run]);
  }

  #finishPausedRuns(write: Write): void {
    for (const [session, { last }] of this.#open) {
      if (isInTime(last, write)) return;
      this.finish(session);
    }
  }
}

function keepLatest(runs: readonly Run[]): Run[] {
  const sorted = runs.filter((run) => run.isWorthUndoing).sort((a, b) => Number(a.last.zxid - b.last.zxid));
  const overwriting = sorted.findLast((run) => run.hasOverwritten);
  return sorted.filter((run) => run === overwriting || run === sorted.at(-1));
}

const toSummary = ({ session, first, last, area, count, hasOverwritten }: Run): RunSummary => ({
  session,
  first,
  last,
  area,
  count,
  hasOverwritten,
});
