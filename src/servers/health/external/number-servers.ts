/** Finds the member ids of external servers, also while they are down. */
import type { Connection } from '../../connection/index.js';
import { hasReason } from '../../../errors.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { formatServer, type Address } from '../../../zookeeper/index.js';
import { unprobedHealth, type ProbeOptions } from '../probes/probe-member.js';
import { PROBE_TIMEOUT_MS } from '../server-view.js';
import { assignIds, probeServers, type NumberedServer, type ProbedServer } from './probe-servers.js';

interface NumberingOptions extends Pick<ProbeOptions, 'probe' | 'signal'> {
  /** Finds the id of a server that does not report it. */
  readonly findId: (address: Address) => Promise<number | undefined>;
}

/** Returns the servers of a connection, with the ids under which `cluster status` lists them. */
export async function numberServers(connection: Connection, options: NumberingOptions): Promise<NumberedServer[]> {
  const withId = async (probed: ProbedServer): Promise<ProbedServer> => {
    const { server, health } = probed;
    if (health.serverId !== null || health.status?.mode === 'standalone') return probed;
    return { ...probed, health: { ...health, serverId: (await options.findId(server.address)) ?? null } };
  };
  const probed = await probeIfReachable(connection, options);
  return assignIds(await Promise.all(probed.filter(({ identified }) => !identified.isUnused).map(withId)));
}

async function probeIfReachable(connection: Connection, { probe, signal }: NumberingOptions): Promise<ProbedServer[]> {
  try {
    const servers = await connection.findServers(signal);
    return await probeServers(connection, servers, { probe, signal, timeoutMs: PROBE_TIMEOUT_MS });
  } catch (error) {
    if (!hasReason(error, 'tunnel-failed')) throw error;
    logIgnoredError('The ids can be found without the client ports', error);
    return connection.addresses.map(toUnprobed);
  }
}

function toUnprobed(address: Address): ProbedServer {
  const server = { name: formatServer(address), address, isBalanced: false, states: [], mayBeUnused: false };
  const identified = { ...server, id: null, members: null, isUnused: false };
  return { server, identified, health: unprobedHealth(0, 'participant') };
}
