/** Reads the latest changes of a znode with the states before and after each, and the trees deleted below it. */
import { readDeclaration, type DeclaredOwner } from '../../../servers/sessions/index.js';
import { absolutePath, COUNTER_CHILD_NAME, isWithin, relativePath } from '../../../znodes/index.js';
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
} from '../../../zookeeper/files/index.js';
import {
  listSnapshots,
  readFromAnyMember,
  readTransactionLogs,
  type DataSource,
  type LogFault,
} from '../../data/index.js';
import { CAUSES, type HistoryEntry } from '../history.js';
import { DeletedTrees } from './deleted-trees.js';
import { PastState, type SnapshotState, type Transition } from './past-state.js';

export interface PastChange extends Transition, Pick<HistoryEntry, 'type' | 'path' | 'cause' | 'declared'> {
  readonly zxid: bigint;
  /** The index of the change in its transaction. */
  readonly index: number;
  /** Orders all changes of one result. */
  readonly position: number;
  readonly timeMs: number;
  readonly session: bigint;
  /** The number of znodes in a deleted tree. It is 0 for other changes. */
  readonly deletedCount: number;
  /** Whether the znode is known to have been ephemeral. */
  readonly isEphemeral: boolean;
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

class ChangeCollector {
  readonly #own: PastChange[] = [];
  readonly #deleted = new DeletedTrees<PastChange>(MAX_CHANGES);
  readonly #ephemerals = new Set<string>();
  readonly #declared = new Map<bigint, DeclaredOwner>();
  #position = 0;
  #ownCount = 0;

  constructor(private readonly path: string) {}

  collect(transaction: Transaction, state: PastState): void {
    const { session, zxid, type } = transaction;
    for (const [index, change] of changesOf(transaction).entries()) {
      const isEphemeral = change.type === 'created' && change.owner !== null;
      const declared = isEphemeral && readDeclaration(change.data);
      if (declared) this.#declared.set(session, declared);
      const transition = state.apply(change, zxid);
      if (!isWithin(this.path, change.path)) continue;
      if (isEphemeral) this.#ephemerals.add(change.path);
      if (transition) this.#addOwn({ ...this.#describe(transaction, change, index), ...transition });
      else if (change.type === 'deleted') this.#addDeleted(transaction, change, index);
      if (change.type === 'deleted') this.#ephemerals.delete(change.path);
    }
    if (type === OP.close) this.#declared.delete(session);
  }

  finish(): Pick<Versions, 'changes' | 'isTruncated'> {
    const changes = [...this.#own, ...this.#deleted.finish()].sort((a, b) => b.position - a.position);
    return { changes, isTruncated: this.#deleted.isTruncated || this.#ownCount > MAX_CHANGES };
  }

  #addOwn(change: PastChange): void {
    this.#ownCount += 1;
    this.#own.push(change);
    if (this.#own.length > MAX_CHANGES) this.#own.shift();
  }

  /** Adds a deleted descendant, unless it was a lock or another znode that is meant to disappear. */
  #addDeleted(transaction: Transaction, change: LoggedChange, index: number): void {
    const { path } = change;
    const isByServer = transaction.type === OP.close || transaction.type === OP.deleteContainer;
    if (isByServer || this.#ephemerals.has(path) || path.endsWith(`/${COUNTER_CHILD_NAME}`)) return;
    const described = this.#describe(transaction, change, index);
    this.#deleted.add(path, transaction, described.deletedCount, described);
  }

  #describe(transaction: Transaction, { type, path }: LoggedChange, index: number): PastChange {
    const { zxid, timeMs, session } = transaction;
    this.#position += 1;
    return {
      type,
      path,
      zxid,
      index,
      position: this.#position,
      timeMs,
      session,
      cause: CAUSES.get(transaction.type) ?? null,
      declared: this.#declared.get(session) ?? null,
      deletedCount: type === 'deleted' ? this.#deleted.absorb(path, transaction) : 0,
      isEphemeral: transaction.type === OP.close || this.#ephemerals.has(path),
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
    const newestFirst = await listSnapshots(source);
    const previous = newestFirst.find((name) => zxidIn(name) < first.zxid);
    const followsPrevious =
      isFirst && previous !== undefined && checkContinuity(zxidIn(previous), first.zxid) !== 'gap';
    const oldest = followsPrevious ? zxidIn(previous) : first.zxid - 1n;
    for (const name of newestFirst.toReversed()) {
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
