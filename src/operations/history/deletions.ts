/** Groups the deletions in a tree's history into operations, such as one recursive delete. Pure. */
import { isWithin } from '../../znodes/index.js';
import { OP } from '../../zookeeper/jute/index.js';
import { checkContinuity, type LoggedChange, type TransactionHeader } from '../../zookeeper/files/index.js';
import type { TransactionStamp } from '../data/index.js';

/** After a longer pause, the next delete of a session starts a new operation. A leader election takes less time. */
export const MAX_PAUSE_MS = 60_000;
/**
 * At least this many recently created znodes are remembered. A znode that is no longer remembered counts as created
 * before any deletion.
 */
const MAX_CREATIONS = 50_000;
const MAX_DELETIONS = 1000;

/** A delete from which an undo can start. */
export interface UndoPoint extends TransactionStamp {
  /** The number of the deletion's earlier deletes, which such an undo leaves alone. */
  readonly earlierCount: number;
  /** How many of the deleted znodes existed just before this point. */
  existingCount: number;
  /** Whether there is a snapshot from before this point, and no gap in the logs since that snapshot. */
  readonly isRestorable: boolean;
}

/** A series of deletes that one session made without a long pause. Other writes may lie between them. */
export interface Deletion {
  readonly session: bigint;
  /** The point just before the first delete. */
  readonly first: UndoPoint;
  /** The point at which most of the znodes existed. It is later than `first` if the session deleted newer ones. */
  best: UndoPoint;
  last: TransactionStamp;
  lastPath: string;
  count: number;
  /** Whether the session deleted a znode together with its children, or the root of the listed tree. */
  isTree: boolean;
  /** Whether all deleted znodes have sequence numbers, as those of queues and locks do. */
  isSequential: boolean;
  /** Whether the session itself had created all deleted znodes. */
  isOwn: boolean;
  /** The zxid at which the oldest deleted znode was created, or 0 if that is unknown. */
  oldestZxid: bigint;
  /** Whether at least one of the deletes is in the listed period. */
  isListed: boolean;
  /** Whether earlier deletes may be missing, because the first one closely follows a gap or the start of the logs. */
  readonly mayStartEarlier: boolean;
  /** Whether later deletes may be missing, because a gap interrupts the deletion. */
  isInterrupted: boolean;
}

interface Creation {
  readonly zxid: bigint;
  readonly session: bigint;
  readonly isEphemeral: boolean;
}

/** The ephemeral znodes in the snapshot at `zxid`. They stand in for creations in logs that were not read. */
export interface OldEphemerals {
  readonly zxid: bigint;
  readonly paths: ReadonlySet<string>;
}

interface OpenDeletion {
  readonly deletion: Deletion;
  /** The point just before the most recent delete of a znode that did not exist at any earlier point. */
  latest: UndoPoint;
}

export class DeletionTracker {
  #deletions: Deletion[] = [];
  readonly #openDeletions = new Map<bigint, OpenDeletion>();
  #creations = new Map<string, Creation>();
  #olderCreations = new Map<string, Creation>();
  /** The first transaction of the logs, or the first one after their last gap. */
  #resumedAt: TransactionStamp = { zxid: 0n, timeMs: 0 };
  /** The open sessions that started after `#resumedAt`. */
  readonly #newSessions = new Set<bigint>();

  constructor(
    private readonly root: string,
    private readonly snapshots: readonly bigint[],
    private readonly oldEphemerals?: OldEphemerals,
  ) {}

  /** Must be called with the first transaction of the logs, and with the first one after each gap. */
  resumeAt({ zxid, timeMs }: TransactionStamp): void {
    this.#resumedAt = { zxid, timeMs };
    this.#newSessions.clear();
  }

  /** Must be called with the last transaction before each gap. */
  interruptAt({ timeMs }: TransactionStamp): void {
    for (const { deletion } of this.#openDeletions.values())
      deletion.isInterrupted ||= timeMs - deletion.last.timeMs <= MAX_PAUSE_MS;
  }

  recordSession({ type, session }: TransactionHeader): void {
    if (type === OP.open) this.#newSessions.add(session);
    if (type !== OP.close) return;
    this.#newSessions.delete(session);
    this.#endDeletion(session);
  }

  hasSeenStartOf(session: bigint): boolean {
    return this.#newSessions.has(session);
  }

  /** Records a change in the tree. Must also be called for changes before the listed period. */
  recordChange(transaction: TransactionHeader, change: LoggedChange, isListed: boolean): void {
    const { zxid, session, type } = transaction;
    if (change.type === 'created')
      this.#recordCreation(change.path, { zxid, session, isEphemeral: change.owner !== null });
    // What is deleted from here on belongs to another tree.
    if (change.type === 'created' && change.path === this.root) this.#endDeletions();
    if (change.type !== 'deleted') return;
    const creation = this.#takeCreation(change.path);
    const isByServer = type === OP.close || type === OP.deleteContainer;
    const isEphemeral = creation?.isEphemeral ?? this.#isOldEphemeral(change.path, zxid);
    // Ephemeral znodes are never restored.
    if (isByServer || isEphemeral) return;
    const open = this.#continueOrStart(transaction);
    this.#creditUndoPoints(open, transaction, creation?.zxid ?? 0n);
    const { deletion } = open;
    deletion.isTree ||= change.path === this.root || isAncestor(change.path, deletion.lastPath);
    deletion.isSequential &&= hasSequenceNumber(change.path);
    deletion.isOwn &&= creation?.session === session;
    deletion.isListed ||= isListed;
    deletion.last = { zxid, timeMs: transaction.timeMs };
    deletion.lastPath = change.path;
  }

  #isOldEphemeral(path: string, deletedAt: bigint): boolean {
    const { oldEphemerals } = this;
    return oldEphemerals !== undefined && oldEphemerals.zxid < deletedAt && oldEphemerals.paths.has(path);
  }

  /** Makes the next delete of each session start a new operation. */
  #endDeletions(): void {
    for (const session of this.#openDeletions.keys()) this.#endDeletion(session);
  }

  /** Returns the deletions, sorted by their ends. If there are very many, only the latest and the largest are kept. */
  finish(): Deletion[] {
    this.#endDeletions();
    return this.#deletions.toSorted((a, b) => Number(a.last.zxid - b.last.zxid));
  }

  #continueOrStart(transaction: TransactionHeader): OpenDeletion {
    const { session, timeMs } = transaction;
    const current = this.#openDeletions.get(session);
    if (current && timeMs - current.deletion.last.timeMs <= MAX_PAUSE_MS) return current;
    this.#endDeletion(session);
    const first = this.#pointAt(transaction, 0);
    const deletion: Deletion = {
      session,
      first,
      best: first,
      last: first,
      lastPath: '',
      count: 0,
      isTree: false,
      isSequential: true,
      isOwn: true,
      oldestZxid: first.zxid,
      isListed: false,
      isInterrupted: false,
      mayStartEarlier: !this.#newSessions.has(session) && timeMs - this.#resumedAt.timeMs <= MAX_PAUSE_MS,
    };
    const open = { deletion, latest: first };
    this.#openDeletions.set(session, open);
    return open;
  }

  /** Counts a deleted znode for each undo point at which it existed. */
  #creditUndoPoints(open: OpenDeletion, at: TransactionStamp, createdZxid: bigint): void {
    const { deletion } = open;
    if (createdZxid >= open.latest.zxid && at.zxid > open.latest.zxid) open.latest = this.#pointAt(at, deletion.count);
    for (const point of new Set([deletion.first, deletion.best, open.latest]))
      if (createdZxid < point.zxid) point.existingCount += 1;
    if (open.latest.existingCount > deletion.best.existingCount) deletion.best = open.latest;
    if (createdZxid < deletion.oldestZxid) deletion.oldestZxid = createdZxid;
    deletion.count += 1;
  }

  #pointAt({ zxid, timeMs }: TransactionStamp, earlierCount: number): UndoPoint {
    const resumed = this.#resumedAt.zxid;
    const isRestorable = this.snapshots.some(
      (snapshot) => snapshot < zxid && checkContinuity(snapshot, resumed) !== 'gap',
    );
    return { zxid, timeMs, earlierCount, existingCount: 0, isRestorable };
  }

  #endDeletion(session: bigint): void {
    const open = this.#openDeletions.get(session);
    if (!open) return;
    this.#openDeletions.delete(session);
    this.#deletions.push(open.deletion);
    if (this.#deletions.length < 2 * MAX_DELETIONS) return;
    const older = this.#deletions.splice(0, MAX_DELETIONS).filter(({ isListed }) => isListed);
    const largest = older.sort((a, b) => b.best.existingCount - a.best.existingCount).slice(0, 10);
    this.#deletions = [...largest, ...this.#deletions];
  }

  #recordCreation(path: string, creation: Creation): void {
    this.#creations.set(path, creation);
    if (this.#creations.size < MAX_CREATIONS) return;
    this.#olderCreations = this.#creations;
    this.#creations = new Map();
  }

  #takeCreation(path: string): Creation | undefined {
    const creation = this.#creations.get(path) ?? this.#olderCreations.get(path);
    this.#creations.delete(path);
    this.#olderCreations.delete(path);
    return creation;
  }
}

const isAncestor = (path: string, other: string): boolean => other !== '' && path !== other && isWithin(path, other);

const hasSequenceNumber = (path: string): boolean => /\d{10}$/.test(path);
