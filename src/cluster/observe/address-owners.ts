/** Finds out which ensembles the addresses of a connection string belong to. Queries only the engine. */
import { isUp, type Engine } from '../../engine/index.js';
import { formatServer, type ServerAddress } from '../../zookeeper/index.js';
import { ALIAS_PORT } from '../model/alias.js';
import { LABEL } from '../model/names.js';
import { isKnownSchema, readRecord, type EnsembleRecord } from '../model/record.js';
import { externalAddress, internalAddress } from './addresses.js';
import { publishedEndpointOf, reachabilityOf } from './reachability.js';
import type { ClientLocation } from '../topology/client-location.js';
import { desiredMembers } from '../model/members.js';

/**
 * Returns the ensembles that have a running member at one of these addresses. Stopped members do not count, because
 * their ports may now lead to any other server, for example through a tunnel.
 */
export async function findAddressOwners(engine: Engine, servers: readonly ServerAddress[]): Promise<string[]> {
  const [containers, ownContainer] = await Promise.all([
    engine.listContainers({ [LABEL.cluster]: true, [LABEL.member]: true }),
    engine.findOwnContainer(),
  ]);
  const location = { endpoint: engine.endpoint, ownContainer };
  const requested = servers.map((server) => normalize(formatServer(server)));
  const owners = new Set<string>();
  for (const { labels } of containers.filter(isUp)) {
    const record = isKnownSchema(labels) ? readRecord(labels) : undefined;
    if (!record) continue;
    const addresses = addressesOf(location, record, Number(labels[LABEL.member]));
    if (addresses.some((address) => requested.includes(normalize(address)))) owners.add(record.cluster);
  }
  return [...owners];
}

/** Returns whether a member has one of these addresses, whether it is running or not. */
export function hasMemberAt(
  location: ClientLocation,
  record: EnsembleRecord,
  servers: readonly ServerAddress[],
): boolean {
  const addresses = desiredMembers(record).flatMap(({ id }) => addressesOf(location, record, id));
  return servers.some((server) => addresses.map(normalize).includes(normalize(formatServer(server))));
}

function addressesOf(location: ClientLocation, record: EnsembleRecord, id: number): string[] {
  const internal = internalAddress(record, id);
  const { kind } = reachabilityOf(location, publishedEndpointOf(record.cluster, record.settings));
  // The published address may be unreachable, like the loopback address of a remote engine's host.
  if (kind === 'none') return [internal];
  // An alias means other servers on other networks.
  const aliases = kind === 'internal' ? record.settings.alias.map((alias) => `${alias}:${ALIAS_PORT}`) : [];
  return [internal, externalAddress(location, record, id), ...aliases];
}

const normalize = (address: string): string => address.toLowerCase().replace(/^(localhost|0\.0\.0\.0):/, '127.0.0.1:');
