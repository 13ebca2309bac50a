/** Follows the way to a server on a host: its listening address, and the address that zkd dials. Pure. */
import { isIP } from 'node:net';
import { isLoopback } from '../../../runtime/loopback.js';
import { hostOf } from '../../../servers/sessions/index.js';
import { isWildcardHost } from '../../../zookeeper/index.js';
import type { Explanation } from '../checks/log.js';
import type { ServerFacts } from '../server-facts.js';

/** Explains why zkd cannot reach a server that responds on its own host. */
export function explainUnreachablePort({
  name,
  processFacts,
  respondsLocally,
  probeFailure,
}: ServerFacts): Explanation | undefined {
  // A connection that is closed or rejected by TLS has reached something.
  if (!respondsLocally || (probeFailure !== 'port-closed' && probeFailure !== 'silent')) return undefined;
  const listening = processFacts?.listeningHosts ?? [];
  const dialed = hostOf(name);
  const isOpen = listening.some((host) => host === dialed || isWildcardHost(host.replaceAll(/[[\]]/g, '')));
  const port = name.slice(name.lastIndexOf(':') + 1);
  if (!isOpen && (isIP(dialed) !== 0 || listening.every(isLoopback)))
    return {
      cause: `it is running, but its client port listens only on ${listening.join(' and ')}, and not on ${dialed}`,
      fixes: [
        `In ${processFacts?.configFile ?? 'zoo.cfg'}, use 0.0.0.0 in clientPortAddress, and after the ";" of its own server.N line. Then restart it`,
      ],
    };
  return {
    cause: 'it responds on its own host, so a firewall or the network blocks the way from this machine',
    fixes: [
      `Allow TCP port ${port} from this machine in the firewall of ${dialed}, and in any security group. The server needs no restart`,
    ],
  };
}
