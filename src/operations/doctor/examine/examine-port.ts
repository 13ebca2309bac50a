/** Probes the client port of a server from its own host, if zkd cannot reach it. */
import { ifAvailable, runScript } from '../../../servers/access/index.js';
import { isWildcardHost, type Address } from '../../../zookeeper/index.js';
import { isResponding } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import type { ExaminationContext } from './examine-server.js';

/** Prints the first line of the response of the host `$0` and the port `$1`. Every server allows `srvr`. */
const PROBE_SCRIPT = 'exec 3<>"/dev/tcp/$0/$1" && printf srvr >&3 && read -r -t 3 line <&3 && echo "$line"';

export async function examinePort(
  server: ServerFacts,
  address: Address,
  { inspector }: ExaminationContext,
): Promise<ServerFacts> {
  const [listening] = server.processFacts?.listeningHosts ?? [];
  if (server.runsIn !== 'host' || isResponding(server) || listening === undefined) return server;
  const bare = listening.replaceAll(/[[\]]/g, '');
  const host = isWildcardHost(bare) ? '127.0.0.1' : bare;
  const response = await runScript(await inspector.accessTo(address), PROBE_SCRIPT, [host, String(address.port)]);
  return { ...server, respondsLocally: Boolean(ifAvailable(response)?.trim()) };
}
