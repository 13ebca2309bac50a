/** The part of a purge that is the same for every server: it verifies snapshots, and finds what history is lost. */
import type { Bytes } from '../../runtime/streams/tar.js';
import { formatCount } from '../../runtime/text/plural.js';
import { formatSize } from '../../runtime/text/quantities.js';
import { catchDamage, DamageError, LogReader, readSnapshot } from '../../zookeeper/files/index.js';
import { sumUsedBytes, type DataFile, type DataFiles } from './list-files.js';
import type { HistoryChange, HistoryStart } from './lost-history.js';
import { inRemovalOrder, type Retention } from './retention.js';

export type ReadFile = (file: DataFile) => Bytes;

export interface FilePlan extends Retention {
  readonly history: HistoryChange;
}

export async function isIntact(file: DataFile, read: ReadFile): Promise<boolean> {
  const snapshot = await readSnapshot(read(file)).catch(catchDamage);
  return !(snapshot instanceof DamageError);
}

/** Adds how far back the files reach, with and without the obsolete ones. */
export async function addHistory(retention: Retention, files: DataFiles, read: ReadFile): Promise<FilePlan> {
  const { obsolete } = retention;
  const remaining = {
    snapshots: files.snapshots.slice(obsolete.snapshots.length),
    logs: files.logs.slice(obsolete.logs.length),
  };
  const before = await findHistoryStart(files, read);
  const after = await findHistoryStart(remaining, read);
  return { ...retention, history: { before, after } };
}

async function findHistoryStart(files: DataFiles, read: ReadFile): Promise<HistoryStart> {
  const changesMs = await readFirstTime(files.logs, read);
  return { changesMs, statesMs: await findOldestSnapshotTime(files, read) };
}

async function findOldestSnapshotTime({ snapshots, logs }: DataFiles, read: ReadFile): Promise<number | undefined> {
  const [oldest] = snapshots;
  if (!oldest) return undefined;
  // The time of a file is rounded down to whole seconds.
  if (oldest.modifiedAtMs !== undefined) return oldest.modifiedAtMs + 1000;
  // A server starts a new log with each snapshot.
  const laterLogs = logs.filter(({ zxid }) => zxid > oldest.zxid);
  return readFirstTime(laterLogs, read);
}

/** Returns the time of the first transaction in the logs, or undefined if they have none. */
async function readFirstTime(logs: readonly DataFile[], read: ReadFile): Promise<number | undefined> {
  for (const log of logs) {
    const reader = new LogReader(log.name);
    for await (const chunk of read(log)) {
      const [first] = reader.push(chunk);
      if (first) return first.timeMs;
      if (reader.end) break;
    }
  }
  return undefined;
}

export function describePlan({ obsolete, kept }: Retention): string {
  const snapshots = formatCount(obsolete.snapshots.length, 'snapshot');
  const logs = formatCount(obsolete.logs.length, 'transaction log');
  const size = formatSize(sumUsedBytes(inRemovalOrder(obsolete)));
  return `remove ${snapshots} and ${logs} (${size}), and keep ${formatCount(kept.length, 'snapshot')}`;
}

export const describeDamage = ({ name }: DataFile): string =>
  `${name} is damaged or unfinished, so it does not count as a kept snapshot`;
