/**
 * Describes the files in which ZooKeeper 3.5 to 3.9 keeps its data, and selects those that a backup needs. Pure.
 *
 * A snapshot is written while the tree changes, so it is consistent only together with the transaction logs up to the
 * time at which it was finished. Files must not be renamed, because ZooKeeper reads their zxids from their names.
 */
import { compare } from '../../runtime/compare.js';

/** The two folders of a server: `dataDir` has the snapshots, `dataLogDir` the transaction logs. */
export const FOLDERS = ['data', 'datalog'] as const;
export type Folder = (typeof FOLDERS)[number];

/** The subfolder in which both folders keep their files. */
export const VERSION_FOLDER = 'version-2';

/** The znode with the list of members. */
export const CONFIG_NODE = '/zookeeper/config';

const SNAPSHOT_NAME = /^snapshot\.([0-9a-f]{1,16})(?:\.(?:gz|snappy))?$/;
const LOG_NAME = /^log\.([0-9a-f]{1,16})$/;

/** Returns whether ZooKeeper would read a file with this name from the folder. */
export const isDataFile = (folder: Folder, name: string): boolean =>
  (folder === 'data' ? SNAPSHOT_NAME : LOG_NAME).test(name);

export const isAnyDataFile = (name: string): boolean => FOLDERS.some((folder) => isDataFile(folder, name));

/**
 * Returns the zxid in a file's name: the tree's zxid at the start of a snapshot, or the first zxid in a log. Returns 0
 * if there is no such file.
 */
export function zxidIn(name: string | null): bigint {
  if (name === null) return 0n;
  const match = SNAPSHOT_NAME.exec(name) ?? LOG_NAME.exec(name);
  return BigInt(`0x${match?.[1] ?? '0'}`);
}

const byZxid = (a: string, b: string): number => compare(zxidIn(a), zxidIn(b));

/** Returns the names of the snapshots, newest first. */
export const snapshotsIn = (names: readonly string[]): string[] =>
  names
    .filter((name) => isDataFile('data', name))
    .sort(byZxid)
    .reverse();

/** Returns the zxids of the snapshots in a listing, newest first. */
export const snapshotZxids = (listing: ReadonlyMap<string, number>): bigint[] =>
  snapshotsIn([...listing.keys()]).map(zxidIn);

/** Returns the distinct names of the logs, oldest first. */
export const logsIn = (names: Iterable<string>): string[] =>
  [...new Set(names)].filter((name) => isDataFile('datalog', name)).sort(byZxid);

/**
 * Returns the logs that contain the transactions after a zxid. These are the last log that starts at or before the
 * zxid, and all later logs.
 */
export function logsSince(names: readonly string[], zxid: bigint): string[] {
  const logs = logsIn(names);
  const laterCount = logs.filter((name) => zxidIn(name) > zxid).length;
  return logs.slice(Math.max(logs.length - laterCount - 1, 0));
}

/** The last bytes of a snapshot that was written to its end: the text "/" with its length. */
const SEAL = Buffer.from([0, 0, 0, 1, 0x2f]);
export const SEAL_BYTES = SEAL.length;

/** Returns whether the last bytes of a snapshot show that it is complete, or null for a compressed snapshot. */
export const isSealed = (name: string, lastBytes: Uint8Array): boolean | null =>
  /\.(gz|snappy)$/.test(name) ? null : SEAL.equals(lastBytes);

/** Returns the path of a file in a backup archive. */
export const archivePath = (folder: Folder, name: string): string => `${folder}/${VERSION_FOLDER}/${name}`;
