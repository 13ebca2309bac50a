/** Decides which servers have started without their data, and which of the folders on their engine has it. Pure. */
import {
  hasLogs,
  hasSnapshots,
  standsAlone,
  startedTogether,
  type FolderContent,
  type MountedFolder,
  type Rival,
  type UnusedFolder,
} from '../data/index.js';
import { findOutageFault } from './checks/log.js';
import type { DataSet } from './facts.js';
import { hasEmptyTree, isAvailable, setupOf } from './members.js';
import type { ServerFacts } from './server-facts.js';

const PORT_TAKEN = /port is already allocated|address already in use/i;

/** Uses the log, because the files of a stopped container may be too large to be read in time. */
const isMissingSnapshots = (server: ServerFacts): boolean => findOutageFault(server)?.kind === 'snapshots-missing';

/** Selects the servers whose data may be elsewhere on an engine. A quorum has the data of a member that is down. */
export function selectServersWithoutData(servers: readonly ServerFacts[]): ServerFacts[] {
  const hasQuorum = servers.some(isAvailable);
  return servers
    .filter(({ runsIn, runtime }) => runsIn === undefined && runtime?.ensemble === undefined)
    .filter((server) => hasEmptyTree(server) || (!hasQuorum && isMissingSnapshots(server)));
}

/** Pairs each folder of snapshots with its logs. Leaves out those of a server that has never had a transaction. */
export function listDataSets<Folder extends FolderContent>(folders: readonly Folder[]): DataSet<Folder>[] {
  const onlyLogs = folders.filter((folder) => hasLogs(folder) && !hasSnapshots(folder));
  const lastWriteOf = ({ snapshots, logs = snapshots }: DataSet<Folder>): number => logs.writtenAtMs;
  return folders
    .filter((folder) => hasSnapshots(folder) || standsAlone(folder, folders))
    .map((snapshots) => ({
      snapshots,
      logs: hasLogs(snapshots) ? snapshots : onlyLogs.find((logs) => startedTogether(logs, snapshots)),
    }))
    .filter(({ snapshots, logs }) => logs !== undefined || snapshots.newestSnapshot !== 0n)
    .sort((a, b) => lastWriteOf(b) - lastWriteOf(a));
}

/** Selects the folders that nothing has written to since the server began with its current ones. */
function selectEarlier<Folder extends FolderContent>(folders: readonly Folder[], server: ServerFacts): Folder[] {
  const startedAtMs = Math.min(...(server.processFacts?.folderTimes.values() ?? [NaN]));
  return folders.filter(({ writtenAtMs }) => writtenAtMs <= startedAtMs);
}

function listOtherFolders(server: ServerFacts): MountedFolder[] {
  const current = setupOf(server)?.dataFolders ?? [];
  return (server.foundData?.mounted ?? []).filter(({ path }) => !current.includes(path));
}

/** Returns the earlier data on the mounts of a server's container that the server does not use. */
export const findMountedData = (server: ServerFacts): DataSet<MountedFolder>[] =>
  listDataSets(selectEarlier(listOtherFolders(server), server));

/** Returns the earlier data on unused volumes. Nothing shows that it is the data of this server. */
export const findUnusedData = (server: ServerFacts): DataSet<UnusedFolder>[] =>
  listDataSets(selectEarlier(server.foundData?.unused ?? [], server));

/** Returns the container with data that could not start, because this server had taken its port. */
export const findDisplacedContainer = ({ foundData }: ServerFacts): Rival | undefined =>
  foundData?.rivals.find(({ startError, folders }) => PORT_TAKEN.test(startError) && listDataSets(folders).length > 0);

/** The folders of a server that has transaction logs but no snapshot, and the one that has those snapshots. */
export interface LostSnapshots {
  readonly data: MountedFolder;
  readonly logs: MountedFolder;
  readonly found: MountedFolder | UnusedFolder;
}

const findOnly = <Item>(items: readonly Item[]): Item | undefined => (items.length === 1 ? items[0] : undefined);

/** Finds the only folder of snapshots that has the server's id, and that was created together with its logs. */
export function findLostSnapshots(server: ServerFacts): LostSnapshots | undefined {
  const { mounted = [], unused = [] } = server.foundData ?? {};
  const withoutSnapshots = mounted.filter((folder) => !hasSnapshots(folder));
  const data = findOnly(withoutSnapshots.filter((folder) => !hasLogs(folder)));
  const logs = findOnly(withoutSnapshots.filter(hasLogs));
  if (!data || !logs || !isMissingSnapshots(server)) return undefined;
  // The folder was not replaced, but only emptied.
  if (startedTogether(data, logs)) return undefined;
  const matches = [...mounted.filter(({ isExclusive }) => isExclusive), ...unused]
    .filter((folder) => hasSnapshots(folder) && !hasLogs(folder))
    .filter((folder) => folder.myId === data.myId && startedTogether(folder, logs));
  const found = findOnly(matches);
  return found && { data, logs, found };
}
