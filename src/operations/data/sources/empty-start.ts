/** Lets logs that start with the first transaction be loaded without a snapshot. */
import {
  formatEmptySnapshot,
  isFirstTransaction,
  listBases,
  logsIn,
  snapshotsIn,
  zxidIn,
} from '../../../zookeeper/files/index.js';
import { takeBytes, type DataSource } from './data-source.js';
import { inventoryOf } from './take-stock.js';

const EMPTY_SNAPSHOT_NAME = 'snapshot.0';
/** The first record of a log opens a session, and is far smaller than this. */
const LOG_START_BYTES = 4096;

/** Adds the snapshot with which a server starts for the first time. */
export function withEmptySnapshot(source: DataSource): DataSource {
  const snapshot = formatEmptySnapshot();
  return {
    ...source,
    files: { ...source.files, data: new Map([...source.files.data, [EMPTY_SNAPSHOT_NAME, snapshot.length]]) },
    async *read(folder, name, options) {
      yield* name === EMPTY_SNAPSHOT_NAME ? [snapshot] : source.read(folder, name, options);
    },
  };
}

/**
 * Adds the empty snapshot to the files of a ZooKeeper 3.4 that still has all of its logs. Later releases write that
 * snapshot at their first start, so files without one are damaged.
 */
export async function withOmittedSnapshot(source: DataSource, version: string | null | undefined): Promise<DataSource> {
  const [log] = logsIn(source.files.datalog.keys());
  if (!version?.startsWith('3.4.') || log === undefined || !isFirstTransaction(zxidIn(log))) return source;
  // Before the first epoch, a standalone server may have had data. Only a snapshot shows that.
  const snapshot = zxidIn(log) === 1n ? undefined : snapshotsIn([...source.files.data.keys()]).at(-1);
  const inventory = await inventoryOf({
    files: {
      data: new Map([...source.files.data].filter(([name]) => name === snapshot)),
      datalog: new Map([[log, LOG_START_BYTES]]),
    },
    read: (folder, name) => takeBytes(source.read(folder, name), name === log ? LOG_START_BYTES : Infinity),
  });
  const isOmitted = !source.files.data.has(EMPTY_SNAPSHOT_NAME) && listBases(inventory).includes(undefined);
  return isOmitted ? withEmptySnapshot(source) : source;
}
