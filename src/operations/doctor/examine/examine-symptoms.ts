/** Reads the facts that matter only after a symptom: the clients of expired sessions, and the CPU of slow servers. */
import { ifAvailable, measureCpu } from '../../../servers/access/index.js';
import type { EnsembleContext } from './examine-server.js';
import type { ServerFacts } from '../server-facts.js';
import { findClients, hostOf, identifyConnection, type ClientSearch } from '../../../servers/sessions/index.js';
import { joinLiveLogs, selectRecentExpiries } from '../ensemble-logs.js';

/** Names the clients whose sessions have expired. Returns a text such as `container shop` by session id. */
export async function nameExpiredClients(
  servers: readonly ServerFacts[],
  search: ClientSearch,
): Promise<ReadonlyMap<string, string>> {
  const expiries = selectRecentExpiries(joinLiveLogs({ servers, nowMs: Date.now() }));
  const hosts = new Set(expiries.flatMap(({ address }) => (address === undefined ? [] : hostOf(address))));
  const clients = hosts.size > 0 ? await findClients(search, hosts) : undefined;
  const names = new Map<string, string>();
  for (const { session, address, timeMs, timeoutMs } of expiries) {
    if (address === undefined) continue;
    // A container that started after the session's last request has only inherited the address.
    const { container, pod } = identifyConnection({ address, establishedAtMs: timeMs - timeoutMs }, clients);
    if (pod) names.set(session, `pod ${pod.namespace}/${pod.name}`);
    else if (container) names.set(session, `container ${container.name}`);
  }
  return names;
}

/** Measures the CPU of the servers that run. */
export function examineCpu(
  servers: readonly ServerFacts[],
  { addressOf, inspector, signal }: EnsembleContext,
): Promise<ServerFacts[]> {
  const measurements = servers.map(async (server) => {
    const pid = server.processFacts?.process?.pid;
    if (pid === undefined && server.runtime?.state !== 'running') return server;
    const access = await inspector.accessTo(addressOf(server.name));
    return { ...server, cpu: ifAvailable(await measureCpu(access, pid, signal)) };
  });
  return Promise.all(measurements);
}
