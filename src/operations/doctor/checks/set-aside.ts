/** Suggests how one server gets the data of its leader. Pure. */
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import { ifAvailable } from '../../../servers/access/index.js';
import { suggestFreshStart } from '../../../servers/copies/index.js';
import type { Facts } from '../facts.js';
import { labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

/** Sets all data of a server aside, so that it gets the leader's. That is safe only while a quorum has all writes. */
export function suggestResync(server: ServerFacts, facts: Facts): Suggestion[] {
  // A pod that crashes has no shell, but the other pods have the same layout.
  const alike = server.runtime?.pod ? [server, ...facts.servers] : [server];
  const dataFolders = alike.map(findDataFolders).find((folders) => folders !== undefined);
  if (!dataFolders)
    return [`Stop ${labelOf(server)}, rename version-2 in its dataDir and its dataLogDir, and start it`];
  return suggestFreshStart(server, dataFolders, facts.nowMs);
}

export const findDataFolders = ({ files, disks }: ServerFacts): readonly string[] | undefined =>
  ifAvailable(files?.copy)?.dataFolders ?? disks?.map(({ folder }) => folder);
