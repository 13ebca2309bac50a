/** Reads the servers' networks if their member lists differ, to tell another name from another machine. */
import { hasDifferentLines, readNetworkView } from '../../../servers/member-lists/index.js';
import type { Address } from '../../../zookeeper/index.js';
import { findPendingLines } from '../changed-config.js';
import { toListingServer } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import type { ExaminationContext } from './examine-server.js';

export async function examineNetworks(
  servers: readonly ServerFacts[],
  addressOf: (name: string) => Address,
  { inspector }: ExaminationContext,
): Promise<readonly ServerFacts[]> {
  const hasPendingLines = servers.some((server) => findPendingLines(server).size > 0);
  if (!hasPendingLines && !hasDifferentLines(servers.map(toListingServer))) return servers;
  const examinations = servers.map(async (server) => {
    if (!server.processFacts) return server;
    const access = await inspector.accessTo(addressOf(server.name));
    const lists = [toListingServer(server).members, findPendingLines(server), server.reportedMembers ?? []].flat();
    return { ...server, network: await readNetworkView(access, ...lists) };
  });
  return Promise.all(examinations);
}
