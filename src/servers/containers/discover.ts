/** Finds the servers of a compose project, of one of its services, or of a container. It changes nothing. */
import { COMPOSE_LABEL, uptimeMsOf, type ContainerDetails, type Engine } from '../../engine/index.js';
import { pause } from '../../runtime/async/pause.js';
import { hasServerImage, inspectAll, limitOf, mentionsZooKeeper, startsServer } from '../access/index.js';
import { ambiguousNameError, notFoundError, severalEnsemblesError, severalProjectsError } from './errors.js';
import { groupServers } from './group-servers.js';
import { matchFolder, namesThisFolder } from './match-folder.js';
import { matchName, type NameMatch } from './match-name.js';
import { readServer, type ContainerServer, type ReadOptions } from './read-server.js';

export interface DockerRequest extends ReadOptions {
  readonly name: string;
  /** The flag in errors: `--docker` or `--to-docker`. */
  readonly flag: string;
  readonly interruption: () => AbortSignal;
}

export interface ContainerServers extends Pick<NameMatch, 'kind' | 'name' | 'description'> {
  readonly servers: readonly ContainerServer[];
}

/** How long a container may take to write its configuration and start its server, unless `--timeout` is higher. */
const START_MS = 10_000;
const POLL_INTERVAL_MS = 500;

/** Rejects with `not-found` if the name selects no server, and with `usage` if it selects several ensembles. */
export async function discoverServers(engine: Engine, request: DockerRequest): Promise<ContainerServers> {
  const all = await engine.listContainers({});
  const isFolder = namesThisFolder(request.name);
  const matches = isFolder ? matchFolder(request.name, all) : matchName(request.name, all);
  const readings = await Promise.all(matches.map((match) => readMatch(engine, match, request)));
  const withServers = readings.filter(({ servers }) => servers.length > 0);
  const [found, other] = withServers;
  if (!found) throw await notFoundError(engine, matches[0], all, request);
  if (other && isFolder) throw severalProjectsError(withServers, request);
  const isFound = ({ container }: ContainerServer): boolean =>
    found.servers.some((server) => server.container.id === container.id);
  const namesake = other?.servers.find((server) => !isFound(server));
  if (namesake) throw ambiguousNameError(namesake.container, request);
  const groups = groupServers(found.servers);
  if (groups.length > 1) throw severalEnsemblesError(found, groups, request);
  return found;
}

async function readMatch(engine: Engine, match: NameMatch, request: DockerRequest): Promise<ContainerServers> {
  const { kind, name, description } = match;
  const mayBeServer = (container: ContainerDetails): boolean =>
    kind !== 'project' || startsServer(container) || looksLikeServer(container);
  const startedAt = performance.now();
  for (;;) {
    const containers = (await inspectAll(engine, match.containers)).filter(mayBeServer);
    const candidates = await Promise.all(containers.map((container) => readServer(engine, container, request)));
    const servers = selectServers(candidates);
    const awaitsFirst = servers.length === 0 && containers.some(looksLikeServer);
    const limitMs = awaitsFirst ? limitOf(request, START_MS) : START_MS;
    const isYoung = (container: ContainerDetails): boolean =>
      container.state === 'running' && uptimeMsOf(container) < limitMs;
    const mayChange = containers.some(isYoung) && performance.now() - startedAt < limitMs;
    if (groupServers(servers).length === 1 || !mayChange) return { kind, name, description, servers };
    await pause(POLL_INTERVAL_MS, request.interruption());
    request.interruption().throwIfAborted();
  }
}

/** The project's name is left out, because all of its containers have it. */
const looksLikeServer = (container: ContainerDetails): boolean =>
  hasServerImage(container) || mentionsZooKeeper({ ...container, name: container.labels[COMPOSE_LABEL.service] ?? '' });

/** A container with a start script of its own is a server once it has run one, or if a server lists it as a member. */
function selectServers(candidates: readonly ContainerServer[]): ContainerServer[] {
  const peers = candidates.flatMap((candidate) => candidate.peers);
  const isListed = (host: string): boolean => peers.some((peer) => peer.startsWith(`${host}:`));
  const launched = candidates.map(({ container }) => container).filter(startsServer);
  const theirVolumes = launched.flatMap(({ volumes }) => Object.values(volumes));
  // A sidecar sees the data of a server, but has not written it.
  const isSidecar = (container: ContainerDetails): boolean =>
    !launched.includes(container) && Object.values(container.volumes).some((volume) => theirVolumes.includes(volume));
  return candidates.filter(
    ({ container, isConfirmed, hostNames }) => (isConfirmed && !isSidecar(container)) || hostNames.some(isListed),
  );
}
