/** Finds the IP addresses of a host. */
import { lookup } from 'node:dns/promises';

/** A name server that is silent takes up one of Node's few threads for each question, so nothing is asked twice. */
const pendingLookups = new Map<string, Promise<string[]>>();

/** Returns the IP addresses of a host; empty if it does not resolve. Never rejects. */
export function resolveHost(host: string): Promise<string[]> {
  const addresses =
    pendingLookups.get(host) ??
    lookup(host, { all: true })
      .then((records) => records.map(({ address }) => address))
      .catch(() => [])
      .finally(() => pendingLookups.delete(host));
  pendingLookups.set(host, addresses);
  return addresses;
}
