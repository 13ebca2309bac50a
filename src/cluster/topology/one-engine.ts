/** The topology of an ensemble whose members are containers of one engine. */
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { isLoopback } from '../../runtime/loopback.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { hasAlias } from '../model/alias.js';
import { desiredMembers, type DesiredMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { resolveIp } from './host-names.js';
import { readTrustFromFiles } from './member-trust.js';
import { findPortHolder } from './port-holder.js';
import type { Topology } from './topology.js';
import {
  findGateway,
  sharesHostNetwork,
  type PublishedEndpoint,
  type Reachability,
  type ClientLocation,
} from './client-location.js';
import { pluralize } from '../../runtime/text/plural.js';

const ANY_ADDRESS = '0.0.0.0';

export const ONE_ENGINE: Topology = {
  hasFileAccess: true,
  canLoseRecord: true,

  listHosts: async () => undefined,
  findLocalMembers: async () => () => true,
  assertSupportsFaults: () => undefined,

  reachPublishedPorts,
  canUseInternalAddresses: async (_record, reachability) => reachability.kind === 'internal',
  hostsEntry,
  findPortHolders,
  addressableContainers: (containers) => containers,
  suggestStoppingNonMembers: (_cluster, count) => `Stop ${pluralize(count, 'it', 'them')}`,

  certificateNamesFor: (engineName) => [engineName],
  readStoredKeys: async () => undefined,
  // Labels cannot change, so only the files show the users that were added or removed without a restart.
  readTrust: readTrustFromFiles,
};

function reachPublishedPorts(location: ClientLocation, { network, bind }: PublishedEndpoint): Reachability {
  const { endpoint, ownContainer } = location;
  if (endpoint.remoteHost !== null) {
    if (!isLoopback(bind)) return { kind: 'published', host: endpoint.remoteHost };
    return {
      kind: 'none',
      host: bind,
      reason: `its port is published on ${bind} of ${endpoint.remoteHost} only`,
      remedy: null,
    };
  }
  if (sharesHostNetwork(location)) return { kind: 'published', host: bind === ANY_ADDRESS ? '127.0.0.1' : bind };
  const ownName = ownContainer?.name ?? '';
  const gateway = findGateway(location);
  if (!isLoopback(bind) && gateway !== undefined)
    return { kind: 'published', host: bind === ANY_ADDRESS ? gateway : bind };
  return {
    kind: 'none',
    host: bind === ANY_ADDRESS ? '127.0.0.1' : bind,
    reason: `zkd runs in container "${ownName}", which is not on network "${network}"`,
    remedy: cmd`docker network connect ${network} ${ownName}`,
  };
}

async function hostsEntry(record: EnsembleRecord, reachability: Reachability): Promise<string> {
  if (reachability.kind === 'internal') return '';
  // With an alias, clients use the members' names with port 2181. On the host, that port may belong to another
  // ensemble, so the names must not resolve there.
  if (hasAlias(record.settings)) return '';
  const address = await resolveIp(reachability.host);
  const names = desiredMembers(record).map(({ container }) => container);
  return `${address} ${names.join(' ')}`;
}

async function findPortHolders(
  engine: Engine,
  record: EnsembleRecord,
  stopped: readonly DesiredMember[],
): Promise<Map<number, ContainerSummary>> {
  const holders = new Map<number, ContainerSummary>();
  if (stopped.length === 0) return holders;
  const containers = await engine.listContainers({});
  for (const { id, port } of stopped) {
    const holder = findPortHolder(containers, record.settings.bind, port);
    if (holder) holders.set(id, holder);
  }
  return holders;
}
