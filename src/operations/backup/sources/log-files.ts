/** Reads the log files of one server, without checking for gaps. */
import { LogReader, logsSince, type LogEnd, type Transaction } from '../../../zookeeper/files/index.js';
import type { DataSource } from './data-source.js';

export type LogEvent =
  | { readonly server: DataSource; readonly transactions: readonly Transaction[] }
  | { readonly reader: LogReader; readonly end: LogEnd; readonly isLast: boolean };

/** Yields batches of transactions and the end of each file, starting with the file that would contain zxid `from`. */
export async function* readLogFiles(server: DataSource, from: bigint): AsyncGenerator<LogEvent, void, undefined> {
  const names = logsSince([...server.files.datalog.keys()], from);
  for (const name of names) {
    const reader = new LogReader(name);
    for await (const chunk of server.read('datalog', name)) {
      yield { server, transactions: reader.push(chunk) };
      // If the server's last zxid is known, that zxid reveals a log that ends too early. The 64 MB of preallocated
      // zeros then need not be read.
      if (reader.end && (server.completeUntil || reader.end.kind === 'damaged')) break;
    }
    const end = reader.finish();
    const isLast = name === names.at(-1);
    if (isLast && (end.kind === 'torn' || end.kind === 'damaged') && (await hasGrown(server, reader))) return;
    yield { reader, end, isLast };
  }
}

/**
 * Returns whether a log now has more records than at the first read. A log looks torn or damaged if its server wrote to
 * it during that read.
 */
async function hasGrown(server: DataSource, { file, usedBytes }: LogReader): Promise<boolean> {
  const secondReader = new LogReader(file);
  for await (const chunk of server.read('datalog', file)) {
    secondReader.push(chunk);
    if (secondReader.end || secondReader.usedBytes > usedBytes) break;
  }
  return secondReader.usedBytes > usedBytes;
}
