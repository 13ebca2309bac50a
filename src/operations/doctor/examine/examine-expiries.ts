/** Finds the containers or pods whose sessions have expired. */
import { findClients, hostOf, identifyConnection, type ClientSearch } from '../../../servers/sessions/index.js';
import { selectRecentExpiries } from '../checks/expired-sessions.js';
import { joinLiveLogs } from '../ensemble-logs.js';
import type { ServerFacts } from '../server-facts.js';

/** Returns a text such as `container shop` by session id. */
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
