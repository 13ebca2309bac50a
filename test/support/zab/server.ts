/** One server of the model of Zab, with the files that ZooKeeper 3.9 would write. */
import type { Inventory, Period } from '../../../src/zookeeper/files/index.js';
import { addTransaction, type Effect, type LoggedRange } from '../../../src/zookeeper/files/logged-range.js';

/** A transaction also stands for the tree after it, which is the result of all its ancestors. */
export interface Txn {
  readonly zxid: bigint;
  readonly timeMs: number;
  readonly effect: Effect;
  readonly parent: Txn | undefined;
  readonly followsAccident: boolean;
  isAcknowledged: boolean;
}

export interface SnapshotFile {
  readonly zxid: bigint;
  readonly tree: Txn | undefined;
  isIntact: boolean;
}

export interface LogFile {
  readonly txns: Txn[];
  /** The position of the damaged record. */
  damagedAt?: number;
}

/** Returns a transaction with its ancestors, oldest first. */
export function historyOf(tip: Txn | undefined): Txn[] {
  const txns: Txn[] = [];
  for (let txn = tip; txn; txn = txn.parent) txns.push(txn);
  return txns.reverse();
}

export const nameOf = ({ txns }: LogFile): bigint => txns[0]?.zxid ?? 0n;

export class Server {
  snapshots: SnapshotFile[] = [];
  logs: LogFile[] = [];
  /** A server that loses its leader keeps its log open, so one file can have several epochs. */
  openLog: LogFile | undefined;
  tree: Txn | undefined;
  /** A leader, and a server that has its snapshot, are at the first zxid of the epoch until its first transaction. */
  zxid = 0n;
  currentEpoch = 0;
  acceptedEpoch = 0;
  state: 'down' | 'looking' | 'serving' = 'down';
  /** The freezes that its log shows. They start when its followers give up on it. */
  readonly pauses: Period[] = [];

  constructor(
    readonly name: string,
    readonly isObserver: boolean,
  ) {}

  log(txn: Txn): void {
    if (!this.openLog) {
      this.openLog = { txns: [] };
      this.logs.push(this.openLog);
    }
    this.openLog.txns.push(txn);
    this.tree = txn;
    this.zxid = txn.zxid;
  }

  takeSnapshot(): void {
    const others = this.snapshots.filter(({ zxid }) => zxid !== this.zxid);
    this.snapshots = [...others, { zxid: this.zxid, tree: this.tree, isIntact: true }];
  }

  /** SyncRequestProcessor.run: after `snapCount` transactions. */
  rollLog(): void {
    this.openLog = undefined;
    this.takeSnapshot();
  }

  /** FileTxnLog.truncate, and the snapshot that Learner.syncWithLeader takes afterwards. */
  truncate(to: Txn): void {
    const shortened = this.logs.map(({ txns }) => ({ txns: txns.filter(({ zxid }) => zxid <= to.zxid) }));
    this.logs = shortened.filter(({ txns }) => txns.length > 0);
    this.tree = to;
    this.zxid = to.zxid;
    this.rollLog();
  }

  /** PurgeTxnLog.purgeOlderSnapshots, with the default `snapRetainCount`. */
  purge(): void {
    this.snapshots = this.snapshots.slice(-3);
    const oldest = this.snapshots[0]?.zxid ?? 0n;
    const needed = this.logs.findLastIndex((log) => nameOf(log) <= oldest);
    this.logs = this.logs.slice(Math.max(needed, 0));
  }

  stop(): void {
    this.state = 'down';
    this.openLog = undefined;
  }

  /** FileTxnSnapLog.restore: a server applies all that it has logged, whether it was committed or not. */
  start(): void {
    if (this.state !== 'down') return;
    this.state = 'looking';
    const snapshot = this.snapshots.at(-1);
    const logged = this.logs.at(-1)?.txns.at(-1);
    const isLogged = logged !== undefined && logged.zxid > (snapshot?.zxid ?? 0n);
    this.tree = isLogged ? logged : snapshot?.tree;
    this.zxid = isLogged ? logged.zxid : (snapshot?.zxid ?? 0n);
    if (!snapshot) this.takeSnapshot();
  }

  empty({ keepsEpochs = false } = {}): void {
    this.stop();
    this.snapshots = [];
    this.logs = [];
    if (keepsEpochs) return;
    this.currentEpoch = 0;
    this.acceptedEpoch = 0;
  }

  get inventory(): Inventory {
    const snapshots = this.snapshots.map(({ zxid, tree, isIntact }) => {
      const writes = isIntact ? historyOf(tree).filter(({ effect }) => effect === 'znodes') : [];
      const hasStandalonePast = writes.some((each) => each.zxid < 1n << 32n);
      const write = writes.at(-1);
      const lastModification = write && { zxid: write.zxid, timeMs: write.timeMs };
      const name = `snapshot.${zxid.toString(16)}`;
      return {
        name,
        zxid,
        maxZxid: tree?.zxid ?? 0n,
        lastChange: write?.zxid ?? 0n,
        lastModification,
        hasStandalonePast,
        isIntact,
      };
    });
    const logs = this.logs.map((log) => {
      const { txns, damagedAt } = log;
      const name = `log.${nameOf(log).toString(16)}`;
      if (damagedAt === undefined) return { name, ranges: toRanges(txns), end: 'reserve' as const };
      const damage = { ranges: toRanges(txns.slice(damagedAt + 1)), hidesEnd: damagedAt === txns.length - 1 };
      return { name, ranges: toRanges(txns.slice(0, damagedAt)), end: 'damaged' as const, damage };
    });
    return { snapshots, logs };
  }
}

function toRanges(txns: readonly Txn[]): LoggedRange[] {
  const ranges: LoggedRange[] = [];
  for (const { zxid, timeMs, effect } of txns) addTransaction(ranges, { zxid, timeMs, effect, end: 0 });
  return ranges;
}
