/** Finds out whether the servers take a session and a four-letter word from one host at the same time. */
import { loadServerInspector } from '../connection/index.js';
import { hasReason } from '../errors.js';
import { parsePairs, parseConnections, type Address } from '../zookeeper/index.js';
import { hostOf } from './identify-owner.js';
import type { SessionlessLookupContext } from './lookup.js';

const TIMEOUT_MS = 1000;
const NEEDED_CONNECTIONS = 2;

/**
 * Whether a server may reject the second connection (`maxClientCnxns`). It is unknown which address zkd has there, so
 * the host with the most connections counts. A server that does not answer is not at issue.
 */
export async function mayLackRoom(lookup: SessionlessLookupContext): Promise<boolean> {
  const { connection, signal } = lookup;
  const inspector = new (await loadServerInspector()).ServerInspector(connection, { ...lookup, warn: () => undefined });
  const isCrowded = async (address: Address): Promise<boolean> => {
    const query = (word: string): Promise<string> =>
      inspector.askAnyServer(address, word, { timeoutMs: TIMEOUT_MS, signal });
    const connections = await query('cons').catch((error: unknown) =>
      hasReason(error, 'not-whitelisted') ? null : undefined,
    );
    // Without this list the command's own session is not shown anyway, so nothing is lost by being careful.
    if (typeof connections !== 'string') return connections === null;
    const limit = Number(parsePairs(await query('conf').catch(() => '')).get('maxClientCnxns'));
    const counts = new Map<string, number>();
    for (const host of parseConnections(connections).map((one) => hostOf(one.address)))
      counts.set(host, (counts.get(host) ?? 0) + 1);
    const most = Math.max(0, ...counts.values());
    return limit > 0 && most + NEEDED_CONNECTIONS > limit;
  };
  const results = await Promise.all((await connection.resolveAddresses()).map(isCrowded));
  return results.includes(true);
}
