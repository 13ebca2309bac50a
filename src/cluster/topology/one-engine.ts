/** The topology of an ensemble whose members are containers of one engine. */
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { isLoopback } from '../../runtime/loopback.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { hasAlias } from '../model/alias.js';
import { wantedMembers, type WantedMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { ipOf } from './host-names.js';
import { trustByFiles } from './member-trust.js';
import { findPortHolder } from './port-holder.js';
import type { Topology } from './topology.js';
import { attachedNetworks, sharesHostNetwork, type Published, type Reach, type Vantage } from './vantage.js';

const EVERYWHERE = '0.0.0.0';

export const ONE_ENGINE: Topology = {
  hasFileAccess: true,
  canLoseRecord: true,

  listHosts: async () => undefined,
  findLocalMembers: async () => () => true,
  assertSupportsFaults: () => undefined,

  reachPublishedPorts,
  canUseInternalAddresses: async (_record, reach) => reach.kind === 'internal',
  hostsEntry,
  findPortHolders,
  addressableContainers: (containers) => containers,
  suggestStoppingNonMembers: (_cluster, count) => (count === 1 ? 'Stop it' : 'Stop them'),

  certificateNamesFor: (engineName) => [engineName],
  readStoredKeys: async () => undefined,
  // Labels cannot change, so only the files show the users that were added or removed without a restart.
  readTrust: trustByFiles,
};

function reachPublishedPorts(vantage: Vantage, { network, bind }: Published): Reach {
  const { endpoint, ownContainer } = vantage;
  if (endpoint.remoteHost !== null) {
    if (!isLoopback(bind)) return { kind: 'published', host: endpoint.remoteHost };
    return {
      kind: 'none',
      host: bind,
      why: `its port is published on ${bind} of ${endpoint.remoteHost} only`,
      remedy: null,
    };
  }
  if (sharesHostNetwork(vantage)) return { kind: 'published', host: bind === EVERYWHERE ? '127.0.0.1' : bind };
  const own = ownContainer?.name ?? '';
  const gateway = attachedNetworks(vantage).find((found) => found.gateway !== undefined)?.gateway;
  if (!isLoopback(bind) && gateway !== undefined)
    return { kind: 'published', host: bind === EVERYWHERE ? gateway : bind };
  return {
    kind: 'none',
    host: bind === EVERYWHERE ? '127.0.0.1' : bind,
    why: `zkd runs in container "${own}", which is not on network "${network}"`,
    remedy: cmd`docker network connect ${network} ${own}`,
  };
}

async function hostsEntry(record: EnsembleRecord, reach: Reach): Promise<string> {
  if (reach.kind === 'internal') return '';
  // With an alias, the members' names belong to port 2181. On the host, that may be the port of another ensemble.
  if (hasAlias(record.settings)) return '';
  const address = await ipOf(reach.host);
  const names = wantedMembers(record).map(({ container }) => container);
  return `${address} ${names.join(' ')}`;
}

async function findPortHolders(
  engine: Engine,
  record: EnsembleRecord,
  stopped: readonly WantedMember[],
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
