/**
 * Remembers the addresses of host names. If a name server does not respond, the last known address stays in use, and
 * HAProxy's health checks decide whether the server gets requests. Pure.
 */
import { parseJson } from '../model/settings.js';

/** IPv4 addresses by host name. */
export type Hosts = ReadonlyMap<string, string>;

/**
 * Returns the current address of each name. `answers` has null for a host that does not exist, and no entry for a
 * lookup that timed out; such a name keeps its address from `before`.
 */
export function latestAddresses(
  names: readonly string[],
  answers: ReadonlyMap<string, string | null>,
  before: Hosts,
): Hosts {
  return new Map(
    names.flatMap((name) => {
      const address = answers.has(name) ? answers.get(name) : before.get(name);
      return address == null ? [] : [[name, address] as const];
    }),
  );
}

interface KnownHost {
  readonly host: string;
  readonly address: string;
}

/** Returns the host entries for a balancer's memory file, which also lists recently removed servers. */
export const hostEntries = (hosts: Hosts): readonly KnownHost[] =>
  [...hosts].map(([host, address]) => ({ host, address }));

/** Parses the host addresses from a memory file. Ignores invalid entries. */
export function parseHosts(memory: string): Hosts {
  const saved = parseJson(memory);
  if (!Array.isArray(saved)) return new Map();
  return new Map(
    (saved as (Partial<KnownHost> | null)[]).flatMap((entry) =>
      typeof entry?.host === 'string' && typeof entry.address === 'string'
        ? [[entry.host, entry.address] as const]
        : [],
    ),
  );
}
