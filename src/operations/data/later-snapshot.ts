/** Recognises a snapshot that a server may have written after it had started without the given logs. */
import { readTransactionLogs } from './read-logs.js';
import type { DataSource } from './sources/data-source.js';

export interface ReplayedSnapshot {
  readonly snapshotName: string;
  /** The latest time at which a znode in the snapshot was created or changed. */
  readonly snapshotChangedAtMs: number;
  /** The end of the replay. It has no time if no transaction follows the snapshot. */
  readonly zxid: bigint;
  readonly timeMs: number | undefined;
}

/**
 * Returns a warning if the snapshot is newer than the logs. That is no error, because a member also gets snapshots from
 * its leader. A standalone server uses the lost zxids again, so only the times show it there.
 */
export async function warnAboutLaterSnapshot(source: DataSource, state: ReplayedSnapshot): Promise<string | undefined> {
  if (!source.hasSeparateLogs || state.zxid === 0n) return undefined;
  const logsEndMs = state.timeMs ?? (await findTimeOf(source, state.zxid));
  if (logsEndMs !== undefined && logsEndMs >= state.snapshotChangedAtMs) return undefined;
  return (
    `${state.snapshotName} is newer than the transaction logs. If the server had started without these logs, ` +
    'their writes are missing. See "Restore lost transaction logs" in docs/backup.md'
  );
}

async function findTimeOf(source: DataSource, zxid: bigint): Promise<number | undefined> {
  for await (const { transactions } of readTransactionLogs(source, zxid - 1n)) {
    const [first] = transactions;
    if (first) return first.timeMs;
  }
  return undefined;
}
