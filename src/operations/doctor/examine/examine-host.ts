/** Reads what the container or machine of a server shows about its start, its networks and its port. */
import { ifAvailable, readContainerStartFacts, runScript } from '../../../servers/access/index.js';
import { isWildcardHost } from '../../../zookeeper/index.js';
import { tryProbe, type EnsembleContext, type ExaminationContext } from './examine-server.js';
import type { ServerFacts } from '../server-facts.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { isResponding, setupOf, toListingServer } from '../members.js';
import { hasDifferentLines, readNetworkView } from '../../../servers/member-lists/index.js';
import { findPendingLines } from '../changed-config.js';

/** Checks whether a stopped container could start. For its own members, zkd does that when it starts them. */
export async function examineStart(server: ServerFacts, { queryEngine }: ExaminationContext): Promise<ServerFacts> {
  const { runtime } = server;
  if (!runtime?.container || runtime.state !== 'stopped' || runtime.ensemble !== undefined) return server;
  const folders = setupOf(server)?.dataFolders ?? [];
  const containerStart = await queryEngine((engine) =>
    readContainerStartFacts(engine, runtime.name, folders).catch(ignoreError('What zkd cannot check is not blamed')),
  );
  return { ...server, containerStart };
}

/** Reads the servers' networks if their member lists differ, to tell another name from another machine. */
export async function examineNetworks(
  servers: readonly ServerFacts[],
  { addressOf, inspector }: EnsembleContext,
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

/** Prints the first line of the response of the host `$0` and the port `$1`. Every server allows `srvr`. */
const PROBE_SCRIPT = 'exec 3<>"/dev/tcp/$0/$1" && printf srvr >&3 && read -r -t 3 line <&3 && echo "$line"';

/** Probes the client port of a server from its own host, if zkd cannot reach it. */
export async function examinePort(server: ServerFacts, context: EnsembleContext): Promise<ServerFacts> {
  const { addressOf, inspector } = context;
  const [listening] = server.processFacts?.listeningHosts ?? [];
  if (server.runsIn !== 'host' || isResponding(server) || listening === undefined) return server;
  const address = addressOf(server.name);
  const bare = listening.replaceAll(/[[\]]/g, '');
  const host = isWildcardHost(bare) ? '127.0.0.1' : bare;
  const response = await runScript(await inspector.accessTo(address), PROBE_SCRIPT, [host, String(address.port)]);
  const respondsLocally = Boolean(ifAvailable(response)?.trim());
  // A server that has opened its port between the two probes is behind no firewall.
  if (!respondsLocally || !(await tryProbe(address, 'srvr', context))) return { ...server, respondsLocally };
  return { ...server, respondsLocally, probeFailure: undefined, cause: 'it has just started, so run the doctor again' };
}
