/** Reads the log files of one server, without checking for gaps. */
import { hasCode } from '../../../errors.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { LOG_HEADER, LogReader, logsSince, type LogEnd, type Transaction } from '../../../zookeeper/files/index.js';
import type { DataSource } from './data-source.js';

export type LogEvent =
  | { readonly server: DataSource; readonly transactions: readonly Transaction[] }
  | { readonly reader: LogReader; readonly end: LogEnd; readonly isLast: boolean };

/** Yields batches of transactions and the end of each file, starting with the file that would contain zxid `from`. */
export async function* readLogFiles(server: DataSource, from: bigint): AsyncGenerator<LogEvent, void, undefined> {
  const names = logsSince([...server.files.datalog.keys()], from);
  for (const name of names) {
    const reader = new LogReader(name);
    for await (const chunk of server.read('datalog', name, { isReadOnce: server.isReadOnce })) {
      yield { server, transactions: reader.push(chunk) };
      // If the server's last zxid is known, that zxid reveals a log that ends too early. The 64 MB of preallocated
      // zeros then need not be read.
      if (reader.end && (server.completeUntil || reader.end.kind === 'damaged')) break;
    }
    const end = reader.finish();
    const isLast = name === names.at(-1);
    if (
      isLast &&
      (end.kind === 'torn' || end.kind === 'damaged') &&
      (await hasGrown(server, reader).catch(ignoreFailedRead))
    )
      return;
    yield { reader, end, isLast };
  }
}

/** Yields batches of the intact transactions that follow the damage in a log. */
export async function* readBehindDamage(
  server: DataSource,
  name: string,
): AsyncGenerator<Transaction[], void, undefined> {
  const reader = new LogReader(name, { skipsDamage: true });
  for await (const chunk of server.read('datalog', name, { isReadOnce: server.isReadOnce }))
    yield reader.push(chunk).filter(({ followsDamage }) => followsDamage);
  yield reader.flush();
}

/** A handler for `catch` after a read that bypasses the cache, and that the caller can do without. */
export function ignoreFailedRead(error: unknown): undefined {
  if (!hasCode(error, 'failure')) throw error;
  logIgnoredError('The next regular read reports that the server is lost', error);
}

/**
 * Returns whether a log now has more records than at the first read. A log looks torn or damaged if its server wrote to
 * it during that read.
 */
async function hasGrown(server: DataSource, { file, usedBytes }: LogReader): Promise<boolean> {
  const remoteFile = server.open?.('datalog', file);
  const secondReader = new LogReader(file);
  // The known records are not transferred again.
  if (remoteFile && usedBytes > 0) secondReader.push(LOG_HEADER);
  const knownBytes = remoteFile ? secondReader.usedBytes : usedBytes;
  for await (const chunk of remoteFile?.read(usedBytes) ?? server.read('datalog', file)) {
    secondReader.push(chunk);
    if (secondReader.end || secondReader.usedBytes > knownBytes) break;
  }
  return secondReader.usedBytes > knownBytes;
}
