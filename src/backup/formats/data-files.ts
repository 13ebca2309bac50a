/**
 * Knows the files in which ZooKeeper 3.5 to 3.9 keeps its data, and which of them a backup needs. Pure.
 *
 * A snapshot is written while the tree changes, so it is right only together with the transaction logs up to the moment
 * its writing ended. The zxid in a file's name is part of its content: ZooKeeper takes it from there.
 */
import { compare } from '../../runtime/compare.js';

/** The two folders of a server: `dataDir` has the snapshots, `dataLogDir` the transaction logs. */
export const FOLDERS = ['data', 'datalog'] as const;
export type Folder = (typeof FOLDERS)[number];

/** Both folders have their files in this one. */
export const VERSION_FOLDER = 'version-2';

/** The znode with the list of members. */
export const CONFIG_NODE = '/zookeeper/config';

const SNAPSHOT_NAME = /^snapshot\.([0-9a-f]{1,16})(?:\.(?:gz|snappy))?$/;
const LOG_NAME = /^log\.([0-9a-f]{1,16})$/;

/** Whether ZooKeeper would read this file of a folder. */
export const isDataFile = (folder: Folder, name: string): boolean =>
  (folder === 'data' ? SNAPSHOT_NAME : LOG_NAME).test(name);

export const isAnyDataFile = (name: string): boolean => FOLDERS.some((folder) => isDataFile(folder, name));

/** The zxid in a file's name: the tree's at the beginning of a snapshot, the first one in a log. */
export const zxidIn = (name: string): bigint =>
  BigInt(`0x${(SNAPSHOT_NAME.exec(name) ?? LOG_NAME.exec(name))?.[1] ?? '0'}`);

const byZxid = (a: string, b: string): number => compare(zxidIn(a), zxidIn(b));

/** The snapshots, newest first. */
export const snapshotsIn = (names: readonly string[]): string[] =>
  names
    .filter((name) => isDataFile('data', name))
    .sort(byZxid)
    .reverse();

/** Returns the zxids of the snapshots in a listing, newest first. */
export const snapshotZxids = (listing: ReadonlyMap<string, number>): bigint[] =>
  snapshotsIn([...listing.keys()]).map(zxidIn);

/** The logs with the transactions after a zxid: the last one that starts at or before it, and all later ones. */
export function logsSince(names: readonly string[], zxid: bigint): string[] {
  const logs = names.filter((name) => isDataFile('datalog', name)).sort(byZxid);
  const laterCount = logs.filter((name) => zxidIn(name) > zxid).length;
  return logs.slice(Math.max(logs.length - laterCount - 1, 0));
}

/** The last bytes of a snapshot that was written to its end: the text "/" with its length. */
const SEAL = Buffer.from([0, 0, 0, 1, 0x2f]);
export const SEAL_BYTES = SEAL.length;

/** Whether a snapshot is complete, by its last bytes; null if they do not tell, because it is compressed. */
export const isSealed = (name: string, lastBytes: Uint8Array): boolean | null =>
  /\.(gz|snappy)$/.test(name) ? null : SEAL.equals(lastBytes);

/** The name of a file in an archive. */
export const archivePath = (folder: Folder, name: string): string => `${folder}/${VERSION_FOLDER}/${name}`;
