/** The topology of an ensemble whose members are services on the hosts of a Docker Swarm. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { keysSecretName, parseKeys } from '../model/keys.js';
import { desiredMembers } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { resolvesTo } from './host-names.js';
import { readTrustFromLabels } from './member-trust.js';
import { readSwarmSecret } from './swarm-secrets.js';
import type { MemberFilter, Topology } from './topology.js';
import { pluralize } from '../../runtime/text/plural.js';

export const SWARM: Topology = {
  // The files are on other hosts, and a stopped member has no container.
  hasFileAccess: false,
  // Records are stored in swarm configs, which no prune command removes.
  canLoseRecord: false,

  listHosts: (engine) => engine.swarm.listHosts(),
  findLocalMembers,
  assertSupportsFaults(cluster) {
    throw new ZkdError(
      'refused',
      `Ensemble "${cluster}" is on a swarm: faults can be injected only into ensembles on one engine`,
      {
        details: { cluster },
      },
    );
  },

  // Each member is published at the address of its own host, which takes precedence over `bind`.
  reachPublishedPorts: (_location, { bind }) => ({ kind: 'published', host: bind }),
  canUseInternalAddresses: canResolveHostNames,
  hostsEntry: async () => '',
  // The engine does not list the containers of other hosts.
  findPortHolders: async () => new Map(),
  addressableContainers: () => undefined,
  suggestStoppingNonMembers: (cluster, count) =>
    `Look for containers named zkd-${cluster}-ID on former hosts, and stop ${pluralize(count, 'it', 'them')}`,

  // zkd connects to a member by the name or address of its host, which the certificate already contains.
  certificateNamesFor: () => [],
  async readStoredKeys(engine, record, generation) {
    const secret = await readSwarmSecret(engine, record, keysSecretName(record, generation));
    return parseKeys(secret);
  },
  // A member's files are part of its service, so the labels of the service describe them.
  readTrust: async (_engine, member) => readTrustFromLabels(member),
};

async function findLocalMembers(engine: Engine, record: EnsembleRecord): Promise<MemberFilter> {
  const { cluster, hosts = {} } = record;
  const swarmHosts = await engine.swarm.listHosts();
  const localHost = swarmHosts.find(({ isLocal: isHere }) => isHere);
  const isLocal: MemberFilter = ({ id }) => hosts[id]?.id === localHost?.id;
  if (desiredMembers(record).some(isLocal)) return isLocal;
  const names = Object.values(hosts).map(({ name }) => name);
  throw new ZkdError('refused', `No member of ensemble "${cluster}" is on the host of this engine`, {
    suggestions: [`Use --docker-host to connect to the engine of one of these hosts: ${names.join(', ')}`],
    details: { cluster, hosts: names },
  });
}

/**
 * Returns whether the names of all hosts resolve on this machine. The internal addresses contain these names, so they
 * work wherever the names resolve.
 */
async function canResolveHostNames({ hosts = {} }: EnsembleRecord): Promise<boolean> {
  const results = await Promise.all(Object.values(hosts).map(({ name, address }) => resolvesTo(name, address)));
  return results.every(Boolean);
}
