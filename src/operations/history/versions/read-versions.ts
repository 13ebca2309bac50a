/** Reads the latest changes of a znode with the states before and after each, and the trees deleted below it. */
import { readDeclaration, type DeclaredOwner } from '../../../servers/sessions/index.js';
import { absolutePath, isWithin, relativePath } from '../../../znodes/index.js';
import { copyData, type AclEntry } from '../../../zookeeper/index.js';
import { OP, toAcl } from '../../../zookeeper/jute/index.js';
import {
  catchDamage,
  changesOf,
  checkContinuity,
  DamageError,
  readSnapshot,
  zxidIn,
  type LoggedChange,
  type Transaction,
  type TransactionHeader,
} from '../../../zookeeper/files/index.js';
import {
  listSnapshots,
  readFromAnyMember,
  readTransactionLogs,
  type DataSource,
  type LogFault,
} from '../../data/index.js';
import { createsEphemeral } from '../changes/group-changes.js';
import { findStarts } from '../deletions/find-starts.js';
import { isTransient, RemovalFinder } from '../deletions/removal-finder.js';
import type { Removal } from '../deletions/removal.js';
import { groupIntoTrees } from '../deletions/steps.js';
import { CAUSES, type HistoryEntry } from '../history.js';
import { PastState, type SnapshotState, type Transition } from './past-state.js';

export interface PastChange extends Transition, Pick<HistoryEntry, 'type' | 'path' | 'cause' | 'declared'> {
  readonly zxid: bigint;
  /** The index of the change in its transaction. */
  readonly index: number;
  readonly timeMs: number;
  readonly session: bigint;
  /** The number of znodes in a deleted tree. It is 0 for other changes. */
  readonly deletedCount: number;
  /** Whether the znode is known to have been ephemeral. */
  readonly isEphemeral: boolean;
  /** Whether its transaction has created an ephemeral znode, so that the change must not be undone alone. */
  readonly createsEphemeral: boolean;
}

interface Versions {
  /** The changes, the newest first. */
  readonly changes: readonly PastChange[];
  /** Whether the logs have older changes that are left out. */
  readonly isTruncated: boolean;
  /** The time of the first transaction in the logs. */
  readonly sinceMs: number | undefined;
}

/** A part of the logs without a gap. */
interface Segment {
  readonly state: PastState;
  readonly first: Transaction;
  lastZxid: bigint;
}

/** The limit for the znode's own changes, and separately for deleted trees, so that neither displaces the other. */
const MAX_CHANGES = 100;

const newestFirst = (a: PastChange, b: PastChange): number => Number(b.zxid - a.zxid) || b.index - a.index;

class ChangeCollector {
  readonly #own: PastChange[] = [];
  /** The roots of the deleted trees below the znode. */
  #deleted: PastChange[] = [];
  /** The sizes of the deleted trees whose root is the znode itself, by the zxid of that delete. */
  readonly #ownSizes = new Map<bigint, number>();
  readonly #finder: RemovalFinder;
  readonly #declared = new Map<bigint, DeclaredOwner>();
  /** The transactions that have deleted a znode in the tree, and created an ephemeral one. */
  readonly #deletesWithEphemerals = new Set<bigint>();
  #isEphemeral = false;
  #isTruncated = false;

  constructor(private readonly path: string) {
    this.#finder = new RemovalFinder({ root: path, onRemoval: this.#addRemoval.bind(this) });
  }

  collect(transaction: Transaction, state: PastState): void {
    const { session, zxid, type } = transaction;
    const changes = changesOf(transaction);
    const hasEphemeral = createsEphemeral(changes);
    for (const [index, change] of changes.entries()) {
      if (hasEphemeral && this.#isDeleteInTree(changes, index)) this.#deletesWithEphemerals.add(zxid);
      const isEphemeral = change.type === 'created' && change.owner !== null;
      const declared = isEphemeral && readDeclaration(change.data);
      if (declared) this.#declared.set(session, declared);
      const transition = state.apply(change, zxid);
      if (!transition) continue;
      this.#isEphemeral ||= isEphemeral || type === OP.close;
      const flags = { isEphemeral: this.#isEphemeral, createsEphemeral: hasEphemeral };
      this.#addOwn({ ...this.#describe(transaction, change, index), ...transition, ...flags });
      if (change.type === 'deleted') this.#isEphemeral = false;
    }
    this.#finder.add(transaction, changes);
    if (type === OP.close) this.#declared.delete(session);
  }

  finish(): Pick<Versions, 'changes' | 'isTruncated'> {
    this.#finder.finish();
    this.#keepLatestDeleted();
    const own = this.#own.map((change) =>
      change.type === 'deleted' ? { ...change, deletedCount: this.#ownSizes.get(change.zxid) ?? 1 } : change,
    );
    return { changes: [...own, ...this.#deleted].sort(newestFirst), isTruncated: this.#isTruncated };
  }

  #isDeleteInTree(changes: readonly LoggedChange[], index: number): boolean {
    const change = changes[index];
    return change?.type === 'deleted' && isWithin(this.path, change.path) && !isTransient(changes, index);
  }

  #addOwn(change: PastChange): void {
    this.#own.push(change);
    if (this.#own.length <= MAX_CHANGES) return;
    this.#own.shift();
    this.#isTruncated = true;
  }

  /** Lists each tree once. The deletes before the most likely start are listed separately. */
  #addRemoval(removal: Removal): void {
    const [count] = findStarts(removal).counts;
    const { deletes } = removal;
    for (const tree of [deletes.slice(0, count), deletes.slice(count)].flatMap(groupIntoTrees)) {
      const { transaction, path, index } = tree.root;
      if (path === this.path) {
        if (tree.count > 1) this.#ownSizes.set(transaction.zxid, tree.count);
        continue;
      }
      this.#deleted.push({
        ...this.#describe(transaction, { type: 'deleted', path }, index),
        deletedCount: tree.count,
      });
      if (this.#deleted.length >= 2 * MAX_CHANGES) this.#keepLatestDeleted();
    }
  }

  #keepLatestDeleted(): void {
    this.#isTruncated ||= this.#deleted.length > MAX_CHANGES;
    this.#deleted = this.#deleted.sort(newestFirst).slice(0, MAX_CHANGES);
  }

  #describe(transaction: TransactionHeader, { type, path }: LoggedChange, index: number): PastChange {
    const { zxid, timeMs, session } = transaction;
    return {
      type,
      path,
      zxid,
      index,
      timeMs,
      session,
      cause: CAUSES.get(transaction.type) ?? null,
      declared: this.#declared.get(session) ?? null,
      deletedCount: 0,
      isEphemeral: false,
      createsEphemeral: this.#deletesWithEphemerals.has(zxid),
    };
  }
}

/** Reads the versions of one znode, as often as needed. It reads each snapshot only once. */
export class VersionReader {
  readonly #snapshots = new Map<string, SnapshotState>();

  /** The znode's path as the logs have it. */
  private readonly path: string;

  /** `path` and the paths of the changes are relative to the chroot. */
  constructor(
    path: string,
    private readonly chroot = '/',
  ) {
    this.path = absolutePath(chroot, path);
  }

  async read(source: DataSource, onFault: (fault: LogFault) => void): Promise<Versions> {
    const collector = new ChangeCollector(this.path);
    const segments: Segment[] = [];
    let current: Segment | undefined;
    for await (const { fault, transactions } of readTransactionLogs({ ...source, isReadOnce: true })) {
      if (fault) onFault(fault);
      if (fault && fault.kind !== 'torn') {
        current?.state.interrupt();
        current = undefined;
      }
      for (const transaction of transactions) {
        if (!current) {
          current = { state: new PastState(this.path, this.chroot), first: transaction, lastZxid: 0n };
          segments.push(current);
        }
        current.lastZxid = transaction.zxid;
        collector.collect(transaction, current.state);
      }
    }
    for (const segment of segments) await this.#resolve(source, segment, segment === segments[0]);
    const { changes, isTruncated } = collector.finish();
    const relativeChanges = changes.map((change) => ({ ...change, path: relativePath(this.chroot, change.path) }));
    return { changes: relativeChanges, isTruncated, sinceMs: segments[0]?.first.timeMs };
  }

  /** Fills in what existed before a segment from its earliest intact snapshot, if it has one. */
  async #resolve(source: DataSource, { state, first, lastZxid }: Segment, isFirst: boolean): Promise<void> {
    const snapshots = await listSnapshots(source);
    const previous = snapshots.find((name) => zxidIn(name) < first.zxid);
    const followsPrevious =
      isFirst && previous !== undefined && checkContinuity(zxidIn(previous), first.zxid) !== 'gap';
    const oldest = followsPrevious ? zxidIn(previous) : first.zxid - 1n;
    for (const name of snapshots.toReversed()) {
      if (zxidIn(name) < oldest || zxidIn(name) > lastZxid) continue;
      const snapshot = await readFromAnyMember(() => this.#readSnapshot(source, name));
      if (!snapshot || snapshot.maxZxid > lastZxid) continue;
      state.resolve(snapshot);
      return;
    }
  }

  async #readSnapshot(source: DataSource, name: string): Promise<SnapshotState | undefined> {
    const known = this.#snapshots.get(name);
    if (known) return known;
    const acls = new Map<string, readonly AclEntry[]>();
    let data: Buffer | undefined;
    const snapshot = await readSnapshot(source.read('data', name, { isReadOnce: true }), (node) => {
      if (isWithin(node.path, this.path)) acls.set(node.path, toAcl(node.acl));
      if (node.path === this.path) data = copyData(node.data);
    }).catch(catchDamage);
    if (snapshot instanceof DamageError) return undefined;
    const state = { maxZxid: snapshot.maxZxid, data, acls };
    this.#snapshots.set(name, state);
    return state;
  }
}
