/** Suggests how one server gets the data of its leader. Pure. */
import { posix } from 'node:path';
import { formatList } from '../../../runtime/text/plural.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import { ifAvailable } from '../../../servers/access/index.js';
import { suggestFreshStart, suggestSetAside } from '../../../servers/copies/index.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import type { Facts } from '../facts.js';
import { labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { findStorage } from '../storage.js';

/** Sets all data of a server aside, so that it gets the leader's. That is safe only while a quorum has all writes. */
export function suggestResync(server: ServerFacts, facts: Facts): Suggestion[] {
  // A pod that crashes has no shell, but the other pods have the same layout.
  const alike = server.runtime?.pod ? [server, ...facts.servers] : [server];
  const dataFolders = alike.map(findDataFolders).find((folders) => folders !== undefined);
  if (!dataFolders)
    return [`Stop ${labelOf(server)}, rename version-2 in its dataDir and its dataLogDir, and start it`];
  const steps = dataFolders.every((folder) => isOnMount(server, posix.join(folder, VERSION_FOLDER)))
    ? suggestFreshStart(server, dataFolders, facts.nowMs)
    : [suggestNewFolders(server, dataFolders)];
  return [...warnAboutSharers(server), ...steps];
}

/** Sets a log aside that has no transactions. */
export function suggestRemovingLog(server: ServerFacts, log: string, { nowMs }: Facts): Suggestion[] {
  const steps = isOnMount(server, log)
    ? suggestSetAside(server, [log], nowMs)
    : [
        `Copy the data of ${labelOf(server)} to named volumes with "docker cp", without ${log}, and recreate it with them`,
      ];
  return [...warnAboutSharers(server), ...steps];
}

/** Returns whether a helper container can rename a path. It does not see the server's own layer, nor move a mount. */
function isOnMount(server: ServerFacts, path: string): boolean {
  if (!server.runtime?.container?.volumes) return true;
  const { mountPoint } = findStorage(server, path);
  return mountPoint !== undefined && mountPoint !== path;
}

const suggestNewFolders = (server: ServerFacts, folders: readonly string[]): Suggestion =>
  `Stop ${labelOf(server)}, and save ${formatList(new Set(folders))} with "docker cp". Then recreate it with the same myid, and with new, empty volumes in place of those folders`;

/** Returns the precaution for a step that changes files which another container may use. */
export function warnAboutSharers(server: ServerFacts): Suggestion[] {
  const { sharers = [] } = server;
  if (sharers.length === 0) return [];
  const names = formatList(sharers.map(({ name }) => name));
  const fact = sharers.every(({ isAssumed }) => isAssumed)
    ? `${labelOf(server)} may share a data folder with ${names}, so compare their dataDir and dataLogDir. If it does, then before`
    : `${labelOf(server)} shares a data folder with ${names}. Before`;
  return [
    `${fact} you change any file, leave that folder to the member with the id in its myid, and give each of the others new, empty volumes of its own`,
  ];
}

export const findDataFolders = ({ files, disks }: ServerFacts): readonly string[] | undefined =>
  ifAvailable(files?.copy)?.dataFolders ?? disks?.map(({ folder }) => folder);
