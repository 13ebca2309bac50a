/**
 * Keeps the lookups of the members' names inside the engine (ADR 39). Pure.
 *
 * The engine does not know the name of a stopped member, and would forward it to the machine's name server. ZooKeeper
 * repeats that lookup during an election while it holds a lock, so a silent name server would delay the new leader.
 *
 * The delay remains if the machine has search domains and the image does not use the GNU C library, if the name of a
 * swarm host has a dot, or if `canSetDnsOptions` returns false.
 */
import { containerName } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { publicFile, type ConfFile } from './files.js';

/**
 * If `ndots` is set explicitly, Docker forwards no name without a dot. The value is Docker's default. These options
 * replace those in the machine's resolv.conf.
 */
export const DNS_OPTIONS: readonly string[] = ['ndots:0'];

/** The file for the C library's variable `HOSTALIASES`, see hostname(7). */
export const HOST_ALIASES = '/conf/zkd-host-aliases';

/** The highest id that ZooKeeper's manual allows. A running member must already know the names that a resize adds. */
const MAX_MEMBER_ID = 255;

function listServerNames({ cluster, hosts }: Pick<EnsembleRecord, 'cluster' | 'hosts'>): string[] {
  if (hosts) return Object.values(hosts).map(({ name }) => name);
  return Array.from({ length: MAX_MEMBER_ID }, (_, index) => containerName(cluster, index + 1));
}

/**
 * Returns the file that makes the members' names absolute, in the engine's `domain` if it has one. The resolver would
 * otherwise append each search domain to the name of a stopped member, and the engine would forward the result. All
 * other names still use the search domains.
 */
export function hostAliasesFile(record: Pick<EnsembleRecord, 'cluster' | 'hosts'>, domain: string | null): ConfFile {
  const suffix = domain === null ? '.' : `.${domain}.`;
  const lines = listServerNames(record).map((name) => `${name} ${name}${suffix}\n`);
  return publicFile(HOST_ALIASES, lines.join(''));
}
