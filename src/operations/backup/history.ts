/** Reads the changes of a znode or a tree from transaction logs. */
import { readDeclaration, type DeclaredOwner } from '../../servers/sessions/index.js';
import { absolutePath, COUNTER_CHILD_NAME, isWithin, relativePath } from '../../znodes/index.js';
import { formatHex, type AclEntry, type NodeKind } from '../../zookeeper/index.js';
import { DeletionTracker, type Deletion } from './deletions.js';
import { changesOf, snapshotZxids, type LoggedChange, type Transaction } from '../../zookeeper/files/index.js';
import type { LogFault } from './formats/log-chain.js';
import { OP, toAcl } from '../../zookeeper/jute/index.js';
import { compareToPoint, type LogPoint, type TransactionStamp } from './log-point.js';
import { readTransactionLogs } from './read-logs.js';
import type { DataSource } from './sources/data-source.js';

export interface HistoryRequest {
  /** The requested path. Like the paths of the entries, it is relative to the chroot. */
  readonly path: string;
  readonly chroot?: string;
  readonly recursive: boolean;
  readonly since?: LogPoint;
  readonly until?: LogPoint;
}

export interface HistoryEntry {
  readonly time: string;
  readonly zxid: string;
  /** The session that made the change, or `0x0` if the servers made it themselves. */
  readonly session: string;
  readonly type: LoggedChange['type'];
  readonly path: string;
  /** What caused the change, or null for a plain request. `expiry` is the removal of a container or TTL znode. */
  readonly cause: 'transaction' | 'session-end' | 'expiry' | null;
  readonly kind: NodeKind | null;
  readonly data: Buffer | null;
  readonly acl: readonly AclEntry[] | null;
  /** The information that the session had written about itself by that time. */
  readonly declared: DeclaredOwner | null;
}

export const CAUSES: ReadonlyMap<number, HistoryEntry['cause']> = new Map([
  [OP.multi, 'transaction'],
  [OP.close, 'session-end'],
  [OP.deleteContainer, 'expiry'],
]);

/** zkd creates thousands of these znodes to raise a sequence counter, and deletes each in the same transaction. */
export const isCounterChange = ({ type }: Transaction, { path }: LoggedChange): boolean =>
  type === OP.multi && path.endsWith(`/${COUNTER_CHILD_NAME}`);

/** The first transaction of a standalone server, and that of an ensemble. */
const FIRST_ZXIDS = [0x1n, 0x100000001n];

/** Streams a history. Only the state of open sessions and a limited number of recent changes are kept in memory. */
export class History {
  /** The first and the last transaction of the logs, once they are read. */
  first: TransactionStamp | undefined;
  last: TransactionStamp | undefined;
  /** The sessions of the listed changes that the logs do not show to be closed. */
  readonly openSessions = new Set<string>();
  readonly #declared = new Map<bigint, DeclaredOwner>();
  /** The ephemeral znodes in the requested tree, by session. The logs of ZooKeeper 3.5 do not record their removal. */
  readonly #ephemerals = new Map<bigint, Set<string>>();
  readonly #owners = new Map<string, bigint>();
  #tracker: DeletionTracker | undefined;
  readonly #chroot: string;
  /** The requested path as the logs have it. */
  readonly #root: string;

  constructor(private readonly request: HistoryRequest) {
    this.#chroot = request.chroot ?? '/';
    this.#root = absolutePath(this.#chroot, request.path);
  }

  /**
   * The deletions that overlap the requested period, once the logs are read. Unless the request is recursive, only
   * those that end with the requested znode count.
   */
  get deletions(): Deletion[] {
    const all = this.#tracker?.finish() ?? [];
    const deletions = this.request.recursive ? all : all.filter(({ lastPath }) => lastPath === this.#root);
    return deletions.map((deletion) => ({ ...deletion, lastPath: relativePath(this.#chroot, deletion.lastPath) }));
  }

  /** Whether the requested period starts before the logs, and the logs do not reach back to the ensemble's creation. */
  get startsBeforeLogs(): boolean {
    const { first, request } = this;
    if (!first || !request.since || FIRST_ZXIDS.includes(first.zxid)) return false;
    return compareToPoint(first, request.since) > 0;
  }

  /** Yields the changes in order, in batches. It reports a fault in the logs to `onFault`, and continues. */
  async *read(source: DataSource, onFault: (fault: LogFault) => void): AsyncGenerator<HistoryEntry[], void, undefined> {
    this.#tracker = new DeletionTracker(this.#root, snapshotZxids(source.files.data));
    for await (const { fault, transactions } of readTransactionLogs(source)) {
      const [next] = transactions;
      if (next && (!this.first || fault?.kind === 'loss')) this.#tracker.resumeAt(next);
      if (fault && this.#isGapInPeriod(next)) onFault(fault);
      this.first ??= next;
      this.last = transactions.at(-1) ?? this.last;
      const entries: HistoryEntry[] = [];
      for (const transaction of transactions) this.#collectEntries(transaction, entries);
      if (entries.length > 0) yield entries;
    }
  }

  /** Returns whether the gap between the last transaction and `next` overlaps the requested period. */
  #isGapInPeriod(next: TransactionStamp | undefined): boolean {
    if (next && this.#isBeforePeriod(next)) return false;
    return !this.last || !this.#isAfterPeriod(this.last);
  }

  #isBeforePeriod(change: TransactionStamp): boolean {
    return this.request.since !== undefined && compareToPoint(change, this.request.since) < 0;
  }

  #isAfterPeriod(change: TransactionStamp): boolean {
    return this.request.until !== undefined && compareToPoint(change, this.request.until) > 0;
  }

  #collectEntries(transaction: Transaction, entries: HistoryEntry[]): void {
    const { session, type } = transaction;
    const { recursive } = this.request;
    const path = this.#root;
    const changes = changesOf(transaction);
    this.#tracker?.recordSession(transaction);
    if (type === OP.close && changes.length === 0)
      for (const ephemeralPath of this.#ephemerals.get(session) ?? [])
        changes.push({ type: 'deleted', path: ephemeralPath });
    for (const change of changes) {
      const declared = change.type === 'created' && change.owner !== null && readDeclaration(change.data);
      if (declared) this.#declared.set(session, declared);
      if (!isWithin(path, change.path) || isCounterChange(transaction, change)) continue;
      this.#trackEphemeralOwner(change);
      if (this.#isAfterPeriod(transaction)) continue;
      const isListed = !this.#isBeforePeriod(transaction);
      this.#tracker?.recordChange(transaction, change, isListed);
      if (!isListed || (!recursive && change.path !== path)) continue;
      entries.push(this.#toEntry(transaction, change));
      if (session !== 0n) this.openSessions.add(formatHex(session));
    }
    if (type !== OP.close) return;
    this.openSessions.delete(formatHex(session));
    this.#declared.delete(session);
    this.#ephemerals.delete(session);
  }

  #trackEphemeralOwner(change: LoggedChange): void {
    const { path } = change;
    if (change.type === 'created' && change.owner !== null) {
      this.#owners.set(path, change.owner);
      const paths = this.#ephemerals.get(change.owner) ?? new Set<string>();
      paths.add(path);
      this.#ephemerals.set(change.owner, paths);
    } else if (change.type === 'deleted') {
      this.#ephemerals.get(this.#owners.get(path) ?? 0n)?.delete(path);
      this.#owners.delete(path);
    }
  }

  #toEntry({ timeMs, zxid, session, type }: Transaction, change: LoggedChange): HistoryEntry {
    return {
      time: new Date(timeMs).toISOString(),
      zxid: formatHex(zxid),
      session: formatHex(session),
      type: change.type,
      path: relativePath(this.#chroot, change.path),
      cause: CAUSES.get(type) ?? null,
      kind: 'kind' in change ? change.kind : null,
      data: 'data' in change ? change.data : null,
      acl: 'acl' in change ? toAcl(change.acl) : null,
      declared: this.#declared.get(session) ?? null,
    };
  }
}
