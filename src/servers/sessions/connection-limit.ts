/** Finds out whether the servers accept a session and a four-letter word from one host at the same time. */
import { loadServerInspector } from '../connection/index.js';
import { hasReason } from '../../errors.js';
import { parsePairs, parseConnections, type Address } from '../../zookeeper/index.js';
import { hostOf } from './identify-owner.js';
import type { SessionlessLookupContext } from './lookup-context.js';
import { ignoreError, logIgnoredError } from '../../runtime/ignore-error.js';

const PROBE_TIMEOUT_MS = 1000;
const REQUIRED_CONNECTIONS = 2;

/**
 * Returns whether a server may reject the second connection (`maxClientCnxns`). zkd does not know its own address as
 * the server sees it, so it assumes that it runs on the client host with the most connections. Servers that do not
 * respond are ignored.
 */
export async function mayExceedConnectionLimit(lookup: SessionlessLookupContext): Promise<boolean> {
  const { connection, signal } = lookup;
  const { ServerInspector } = await loadServerInspector();
  const inspector = new ServerInspector(connection, { ...lookup, warn: () => undefined });
  const isNearLimit = async (address: Address): Promise<boolean> => {
    const query = (word: string): Promise<string> =>
      inspector.probeAnyServer(address, word, { timeoutMs: PROBE_TIMEOUT_MS, signal });
    let connections: string;
    try {
      connections = await query('cons');
    } catch (error) {
      logIgnoredError('The lookup of the sessions reports this server', error);
      // If `cons` is not allowed, assume that the limit is reached. That costs nothing, because the command's own
      // session could not be listed anyway.
      return hasReason(error, 'not-whitelisted');
    }
    const settings = await query('conf').catch(ignoreError('An unknown limit counts as none', { fallback: '' }));
    const limit = Number(parsePairs(settings).get('maxClientCnxns'));
    const counts = new Map<string, number>();
    for (const host of parseConnections(connections).map((client) => hostOf(client.address)))
      counts.set(host, (counts.get(host) ?? 0) + 1);
    const maxCount = Math.max(0, ...counts.values());
    return limit > 0 && maxCount + REQUIRED_CONNECTIONS > limit;
  };
  const addresses = await connection.resolveAddresses();
  const results = await Promise.all(addresses.map(isNearLimit));
  return results.includes(true);
}
