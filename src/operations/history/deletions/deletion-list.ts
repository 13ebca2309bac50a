/** Keeps a short description of each removal in a tree, with what the files allow an undo to do. Pure. */
import { hasSequenceNumber } from '../../../znodes/index.js';
import { OP } from '../../../zookeeper/jute/index.js';
import { checkContinuity, type LoggedChange, type TransactionHeader } from '../../../zookeeper/files/index.js';
import type { TransactionStamp } from '../../data/index.js';
import { findStarts } from './find-starts.js';
import { RemovalFinder, type OldEphemerals } from './removal-finder.js';
import { MAX_PAUSE_MS, type Removal } from './removal.js';
import { isCleanUp } from './split-removals.js';
import { groupIntoTrees } from './steps.js';

const MAX_DELETIONS = 1000;
/** This many of the deletions that are older than the latest `MAX_DELETIONS` are kept as well. */
const MAX_OLD_DELETIONS = 10;

/** A delete from which an undo can start. */
export interface UndoPoint extends TransactionStamp {
  /** The number of deletes from here on. */
  readonly count: number;
  readonly isRestorable: boolean;
}

export interface Deletion {
  readonly session: bigint;
  /** The points at which it may have started. The most likely one is the first. */
  readonly starts: readonly [UndoPoint, ...UndoPoint[]];
  /** The earliest of these points. */
  readonly first: UndoPoint;
  readonly last: TransactionStamp;
  readonly lastPath: string;
  /** Whether the session deleted a znode together with its children, or the root of the listed tree. */
  readonly isTree: boolean;
  /** Whether it looks like the clean-up of an application, or the work of a queue's consumer. */
  readonly isRoutine: boolean;
  /** Whether it has several znodes that all existed at its start, and is no repeated clean-up. */
  readonly isBacklog: boolean;
  /** Whether the session itself had created all deleted znodes. */
  readonly isOwn: boolean;
  /** Whether the session has also written to the listed tree. */
  readonly isByApplication: boolean;
  /** The zxid at which the oldest deleted znode was created, or 0 if that is unknown. */
  readonly oldestZxid: bigint;
  /** Whether at least one of the deletes is in the listed period. */
  readonly isListed: boolean;
  /** Whether earlier deletes may be missing, because the first one closely follows a gap or the start of the logs. */
  readonly mayStartEarlier: boolean;
  /** Whether later deletes may be missing, because a gap interrupts the deletion. */
  readonly isInterrupted: boolean;
}

export class DeletionList {
  #deletions: Omit<Deletion, 'isInterrupted'>[] = [];
  readonly #finder: RemovalFinder;
  /** The first transaction of the logs, and the first one after each gap. */
  readonly #resumptions: TransactionStamp[] = [];
  /** The last transaction before each gap. */
  readonly #interruptions: TransactionStamp[] = [];
  /** The zxids at which the open sessions started, if the logs show that. */
  readonly #sessionStarts = new Map<bigint, bigint>();

  constructor(
    private readonly root: string,
    private readonly snapshots: readonly bigint[],
    oldEphemerals?: OldEphemerals,
  ) {
    this.#finder = new RemovalFinder({ root, oldEphemerals, onRemoval: this.#addRemoval.bind(this) });
  }

  /** Must be called with the first transaction of the logs, and with the first one after each gap. */
  resumeAt({ zxid, timeMs }: TransactionStamp): void {
    this.#resumptions.push({ zxid, timeMs });
  }

  /** Must be called with the last transaction before each gap. */
  interruptAt({ zxid, timeMs }: TransactionStamp): void {
    this.#interruptions.push({ zxid, timeMs });
  }

  /** Returns whether the logs show the session from its start, without a gap. */
  hasSeenStartOf(session: bigint, since = this.#resumptions.at(-1)): boolean {
    return (this.#sessionStarts.get(session) ?? -1n) >= (since?.zxid ?? 0n);
  }

  /** Returns whether there is a snapshot from before a zxid, and no gap in the logs since that snapshot. */
  isRestorable(zxid: bigint): boolean {
    const resumed = this.#resumptionBefore(zxid).zxid;
    return this.snapshots.some((snapshot) => snapshot < zxid && checkContinuity(snapshot, resumed) !== 'gap');
  }

  /** Must also be called for the transactions before the listed period. */
  add(transaction: TransactionHeader, changes: readonly LoggedChange[], isListed: boolean): void {
    const { zxid, session, type } = transaction;
    if (type === OP.open) this.#sessionStarts.set(session, zxid);
    this.#finder.add(transaction, changes, isListed);
    if (type === OP.close) this.#sessionStarts.delete(session);
  }

  /** Returns the deletions, sorted by their ends. If there are very many, only the latest and the largest are kept. */
  finish(): Deletion[] {
    this.#finder.finish();
    return this.#sorted().map((deletion) => ({ ...deletion, isInterrupted: this.#isInterrupted(deletion) }));
  }

  #sorted(): Omit<Deletion, 'isInterrupted'>[] {
    return this.#deletions.toSorted((a, b) => Number(a.last.zxid - b.last.zxid));
  }

  #isInterrupted({ first, last }: Pick<Deletion, 'first' | 'last'>): boolean {
    return this.#interruptions.some(({ zxid, timeMs }) => zxid >= first.zxid && timeMs - last.timeMs <= MAX_PAUSE_MS);
  }

  #addRemoval(removal: Removal): void {
    this.#deletions.push(this.#describe(removal));
    if (this.#deletions.length < 2 * MAX_DELETIONS) return;
    const sorted = this.#sorted();
    const older = sorted.slice(0, -MAX_DELETIONS).filter(({ isListed, isRoutine }) => isListed && !isRoutine);
    const largest = older.sort((a, b) => b.starts[0].count - a.starts[0].count).slice(0, MAX_OLD_DELETIONS);
    this.#deletions = [...largest, ...sorted.slice(-MAX_DELETIONS)];
  }

  #describe(removal: Removal): Omit<Deletion, 'isInterrupted'> {
    const { deletes, last, generations } = removal;
    const { session, zxid, timeMs } = last.transaction;
    const { counts, hasTurnover } = findStarts(removal);
    const [likeliest, ...others] = counts;
    const first = this.#pointAt(removal, deletes.length);
    const toPoint = (count: number): UndoPoint => (count === first.count ? first : this.#pointAt(removal, count));
    const trees = groupIntoTrees(deletes);
    const isTree = trees.some(({ root, count }) => count > 1 || root.path === this.root);
    const isRepeated = trees.every(({ root }) => isCleanUp(root, this.root));
    const isQueue = !isTree && deletes.every(({ path }) => hasSequenceNumber(path));
    const hasMainTree = trees.some(({ count }) => 2 * count > deletes.length);
    const resumption = this.#resumptionBefore(first.zxid);
    return {
      session,
      starts: [toPoint(likeliest), ...others.map(toPoint)],
      first,
      last: { zxid, timeMs },
      lastPath: last.path,
      isTree,
      isRoutine: isRepeated || isQueue || (hasTurnover && !hasMainTree),
      isBacklog: deletes.length > 1 && generations.length === 0 && !isRepeated,
      isByApplication: removal.session.isApplication,
      isOwn: deletes.every(({ isOwn }) => isOwn),
      oldestZxid: deletes.reduce(
        (oldest, { createdZxid }) => (createdZxid < oldest ? createdZxid : oldest),
        first.zxid,
      ),
      isListed: deletes.some(({ isListed }) => isListed),
      mayStartEarlier:
        !removal.hasEnded &&
        !this.hasSeenStartOf(session, resumption) &&
        first.timeMs - resumption.timeMs <= MAX_PAUSE_MS,
    };
  }

  #pointAt({ deletes, first }: Removal, count: number): UndoPoint {
    const { zxid, timeMs } = (deletes[count - 1] ?? first).transaction;
    return { zxid, timeMs, count, isRestorable: this.isRestorable(zxid) };
  }

  #resumptionBefore(zxid: bigint): TransactionStamp {
    return this.#resumptions.findLast((resumption) => resumption.zxid <= zxid) ?? { zxid: 0n, timeMs: 0 };
  }
}
