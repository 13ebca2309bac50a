/** Assigns hosts and ports to the new members of an ensemble on a Docker Swarm. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import type { ImageChoice } from '../../engine/images/index.js';
import { memberIds, type Hosts, type MemberLocations } from '../model/members.js';
import { LABEL } from '../model/names.js';
import { resolvesTo } from '../topology/host-names.js';
import { readRecord, type EnsembleRecord } from '../model/record.js';
import type { ExplicitSettings } from '../model/settings.js';
import { chooseHostPort, chooseHosts, checkManagerCount, type PlacedEnsemble } from './choose-hosts.js';
import type { NewEnsemble, InitialPlacement } from './placement.js';
import { pluralize } from '../../runtime/text/plural.js';
import type { Consequence } from '../model/consequence.js';
import { cmd } from '../../runtime/text/suggestion.js';

/** A swarm publishes ports on all addresses of its hosts. */
const ALL_ADDRESSES = '0.0.0.0';

/** Adds the settings that every swarm requires. Throws `usage` for settings that a swarm does not support. */
export function settingsOnSwarm(explicitSettings: ExplicitSettings): ExplicitSettings {
  if (explicitSettings.bind !== undefined && explicitSettings.bind !== ALL_ADDRESSES)
    throw new ZkdError(
      'usage',
      `${String(cmd`--bind ${explicitSettings.bind}`)} cannot be used with --swarm: a swarm publishes ports on all addresses of its hosts`,
      { suggestions: ['--bind 0.0.0.0', 'Protect the ports with a firewall on each host'] },
    );
  return { ...explicitSettings, bind: ALL_ADDRESSES };
}

async function listPlacedEnsembles(engine: Engine): Promise<PlacedEnsemble[]> {
  const containers = await engine.listContainers({ [LABEL.cluster]: true });
  const records = containers.flatMap(({ labels }) => readRecord(labels) ?? []);
  const recordsByName = new Map(records.map((record) => [record.cluster, record]));
  return [...recordsByName.values()].flatMap(({ cluster, hosts, ports }) =>
    hosts ? [{ name: cluster, hosts, ports }] : [],
  );
}

/** Chooses the hosts and ports of a new ensemble. */
export async function placeEnsemble(
  engine: Engine,
  { name, settings, explicitSettings }: NewEnsemble,
): Promise<InitialPlacement> {
  const [swarmHosts, found] = await Promise.all([engine.swarm.listHosts(), listPlacedEnsembles(engine)]);
  // Another zkd process may be creating this ensemble too. One of the two will then find the container names taken.
  const ensembles = found.filter((ensemble) => ensemble.name !== name);
  const ids = memberIds({ settings });
  const hosts = chooseHosts({ name, ids, spread: settings.spread, swarmHosts, ensembles });
  const port = chooseHostPort(explicitSettings.clientPort, hosts, { name, ensembles });
  const names = Object.values(hosts).map((host) => host.name);
  const text = `that port ${port} is open on all addresses of ${names.join(', ')}, including their other networks`;
  const exposure: Consequence = { kind: 'open-port', subjects: names.map((host) => `${host}:${port}`), text };
  return {
    hosts,
    ports: Object.fromEntries(ids.map((id) => [id, port])),
    questions: explicitSettings.bind === undefined ? [exposure] : [],
    warnings: [...checkManagerCount(swarmHosts), ...(await checkHostNames(hosts))],
  };
}

/** Chooses the hosts and ports for additional members of an ensemble. */
export async function placeAdditionalMembers(
  engine: Engine,
  record: EnsembleRecord,
  ids: readonly number[],
): Promise<MemberLocations> {
  const [swarmHosts, ensembles] = await Promise.all([engine.swarm.listHosts(), listPlacedEnsembles(engine)]);
  const { cluster: name, settings, hosts: knownHosts = {}, ports } = record;
  const placed = ids.filter((id) => knownHosts[id] !== undefined);
  const unplaced = ids.filter((id) => !placed.includes(id));
  const ownEnsemble = { name, hosts: knownHosts, ports };
  const otherEnsembles = ensembles.filter((ensemble) => ensemble.name !== name);
  const chosen = chooseHosts({
    name,
    ids: unplaced,
    spread: settings.spread,
    swarmHosts,
    ensembles: [ownEnsemble, ...otherEnsembles],
  });
  const [port = 0] = Object.values(ports);
  const keptHosts = Object.fromEntries(placed.flatMap((id) => (knownHosts[id] ? [[id, knownHosts[id]]] : [])));
  return {
    hosts: { ...keptHosts, ...chosen },
    ports: Object.fromEntries(ids.map((id) => [id, port])),
  };
}

/**
 * Returns a warning for host names that do not resolve, because clients that read the server list connect to these
 * names.
 */
async function checkHostNames(hosts: Hosts): Promise<string[]> {
  const unresolved = await Promise.all(
    Object.values(hosts).map(async ({ name, address }) => ((await resolvesTo(name, address)) ? [] : [name])),
  );
  const names = unresolved.flat();
  if (names.length === 0) return [];
  return [
    `This machine cannot resolve ${names.join(', ')}. Clients outside the swarm need ${pluralize(names.length, 'this name', 'these names')} in their DNS or /etc/hosts`,
  ];
}

/**
 * Adds the image's digest reference, by which other hosts can pull the same image. The containerd store has one for
 * each name, even if no registry knows it. So zkd prefers the name that the user has passed, and a host that cannot
 * pull the image tries its id.
 */
export async function imageForHosts(engine: Engine, image: ImageChoice): Promise<ImageChoice> {
  const found = await engine.findImage(image.id || image.used);
  const digests = found?.references.filter((reference) => reference.includes('@')) ?? [];
  const everywhere = digests.find((reference) => repositoryOf(reference) === repositoryOf(image.used)) ?? digests[0];
  return everywhere === undefined ? image : { ...image, everywhere };
}

/** Removes the tag, the digest and Docker Hub's prefix, which the engine does not show. */
const repositoryOf = (reference: string): string =>
  reference.replace(/(?::[\w.-]+)?(?:@.*)?$/s, '').replace(/^(?:docker\.io\/)?(?:library\/)?/, '');
