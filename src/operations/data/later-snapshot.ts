/** Recognises a snapshot that a server may have written after it had started without the given logs. */
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { manualPage } from '../../runtime/manual.js';
import { readDigest, zxidIn, type Snapshot, type Transaction } from '../../zookeeper/files/index.js';
import type { DataSource } from './sources/data-source.js';
import { readLogFiles } from './sources/log-files.js';

export interface ReplayedSnapshot {
  readonly snapshot: Snapshot & { readonly name: string };
  /** The time of the last transaction after the snapshot, if there is one. */
  readonly timeMs: number | undefined;
}

interface LoggedState {
  readonly timeMs: number;
  readonly digest?: bigint;
}

/** Returns a warning if the snapshot may be later. That is no error, because members also get those of their leader. */
export async function warnAboutLaterSnapshot(source: DataSource, state: ReplayedSnapshot): Promise<string | undefined> {
  if (!source.hasSeparateLogs || (await matchesLogs(source, state))) return undefined;
  return (
    `${state.snapshot.name} does not match the transaction logs. If the server had started without these logs, ` +
    `their writes are missing. See "Restore lost transaction logs" in ${manualPage('backup.md')}`
  );
}

/** A standalone server uses the lost zxids again, so only the digest or the times show the difference there. */
async function matchesLogs(source: DataSource, { snapshot, timeMs }: ReplayedSnapshot): Promise<boolean> {
  const { name, digest, digestZxid, changedAtMs } = snapshot;
  const zxid = digestZxid ?? zxidIn(name);
  if (zxid === 0n) return true;
  const logged = await readLoggedState(source, zxid);
  if (!logged) return false;
  if (digest !== undefined && logged.digest !== undefined) return digest === logged.digest;
  return changedAtMs <= (timeMs ?? logged.timeMs);
}

/** Returns what the logs show about the tree after a transaction, or undefined if they end before it. */
async function readLoggedState(source: DataSource, zxid: bigint): Promise<LoggedState | undefined> {
  let digest: bigint | undefined;
  for await (const event of readLogFiles(source, zxid)) {
    if ('end' in event) continue;
    for (const transaction of event.transactions) {
      const { timeMs } = transaction;
      if (transaction.zxid > zxid) return { timeMs };
      digest = findDigestAfter(transaction, digest);
      if (transaction.zxid === zxid) return { timeMs, digest };
    }
  }
  return undefined;
}

function findDigestAfter(transaction: Transaction, previous: bigint | undefined): bigint | undefined {
  try {
    // A rejected write has no digest, and leaves the tree as it is.
    return readDigest(transaction) ?? previous;
  } catch (error) {
    logIgnoredError('A restore does not need to decode the transactions before its snapshot', error);
    return undefined;
  }
}
