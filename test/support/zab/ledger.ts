/** Knows what the files of the model really contain. It uses none of zkd's rules. */
import { counterOf, epochOf } from '../../../src/zookeeper/four-letter-words.js';
import { historyOf, type LogFile, type Server, type SnapshotFile, type Txn } from './server.js';

/** The loss of an ACL cannot be seen if only a snapshot follows it, so the ledger does not insist on these writes. */
export const isAcknowledgedWrite = ({ isAcknowledged, effect }: Txn): boolean => isAcknowledged && effect === 'znodes';

export const acknowledgedIn = (tree: Txn | undefined): Txn[] => historyOf(tree).filter(isAcknowledgedWrite);

const readableIn = ({ txns, damagedAt }: LogFile): Txn[] => txns.slice(0, damagedAt);

/** Returns the transactions whose records are intact, even behind damage. */
export const loggedBy = ({ logs }: Server): Txn[] =>
  logs.flatMap(({ txns, damagedAt }) => txns.filter((_, position) => position !== damagedAt));

/** Applies the logs to a snapshot for as long as they really continue it, but not beyond the zxid `until`. */
export function replay(snapshot: SnapshotFile | undefined, logs: readonly LogFile[], until = 1n << 63n) {
  let tree = snapshot?.tree;
  let zxid = snapshot?.zxid ?? 0n;
  for (const txn of logs.flatMap(readableIn).filter((each) => each.zxid > zxid)) {
    if (txn.parent !== tree || txn.zxid > until) break;
    tree = txn;
    zxid = txn.zxid;
  }
  return { tree, zxid };
}

/**
 * Returns the trees that an intact snapshot gives with the logs of any one server. The replay ends at an election,
 * unless the files of that server show that it has logged nothing else before the new epoch.
 */
export function listReplayable(servers: readonly Server[]): (Txn | undefined)[] {
  const snapshots = servers.flatMap((server) => server.snapshots).filter(({ isIntact }) => isIntact);
  return servers.flatMap((server) => {
    const unproven = listUnprovenStarts(server);
    const loggedZxids = new Set(loggedBy(server).map(({ zxid }) => zxid));
    return snapshots.map((snapshot) => {
      const until = unproven.find((zxid) => zxid > snapshot.zxid);
      const isContinued = server.snapshots.includes(snapshot) || loggedZxids.has(snapshot.zxid + 1n);
      return isContinued ? replay(snapshot, server.logs, until && until - 1n).tree : snapshot.tree;
    });
  });
}

/** Returns the first zxids of the epochs that follow damage or a snapshot, or that no snapshot precedes. */
function listUnprovenStarts({ logs, snapshots }: Server): bigint[] {
  const records = logs.flatMap((log) =>
    log.txns.map((txn, position) => ({ txn, isDamaged: position === log.damagedAt })),
  );
  return records.flatMap(({ txn: { zxid } }, index) => {
    const previous = records[index - 1];
    const last = snapshots.findLast((snapshot) => snapshot.zxid < zxid);
    const isProven = !previous?.isDamaged && last !== undefined && last.zxid <= (previous?.txn.zxid ?? 0n);
    return counterOf(zxid) === 1n && !isProven ? [zxid] : [];
  });
}

/** Returns the first transactions of the epochs for which the intact logs of a server show what precedes them. */
function listLoggedStarts(servers: readonly Server[]): Txn[] {
  const intact = servers.filter(({ logs }) => logs.every(({ damagedAt }) => damagedAt === undefined));
  return intact.flatMap((server) => {
    const unproven = listUnprovenStarts(server);
    return loggedBy(server).filter(({ zxid }) => counterOf(zxid) === 1n && !unproven.includes(zxid));
  });
}

/** Returns the last write of a tree that a snapshot shows. */
const findLastVisibleWrite = (tree: Txn | undefined): Txn | undefined =>
  historyOf(tree).findLast(({ effect }) => effect === 'znodes');

/** Knows at which points the logs of an ensemble are intact, so that they show what a history has left out. */
export class LoggedForks {
  readonly #starts: readonly Txn[];
  readonly #snapshots: readonly SnapshotFile[];

  constructor(servers: readonly Server[]) {
    this.#starts = listLoggedStarts(servers);
    this.#snapshots = servers.flatMap((server) => server.snapshots);
  }

  /**
   * Returns whether the logs show that the history of a state at `zxid` has left out a write. They do if the state ends
   * before it, or if they have the start of the epoch with which the history has continued instead.
   */
  showsOmission(write: Txn, history: readonly Txn[], zxid: bigint): boolean {
    const ancestors = historyOf(write);
    const replacement = history.find((txn, position) => txn !== ancestors[position]);
    if (!replacement) return zxid === (history.at(-1)?.zxid ?? 0n);
    return this.#starts.includes(replacement) && !this.#seemsToBeInSnapshot(write, epochOf(replacement.zxid));
  }

  /** A snapshot after the epoch seems to have a change of an ACL if it has exactly the data from that time. */
  #seemsToBeInSnapshot(write: Txn, epoch: number): boolean {
    if (write.effect !== 'acl') return false;
    const lastVisible = findLastVisibleWrite(write);
    return this.#snapshots.some(
      ({ zxid, tree }) => epochOf(zxid) > epoch && findLastVisibleWrite(tree) === lastVisible,
    );
  }
}
