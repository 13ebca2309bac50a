/** Finds the servers of a compose project, of one of its services, or of a container. It changes nothing. */
import { COMPOSE_LABEL, uptimeMsOf, type ContainerDetails, type Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { pause } from '../../runtime/async/pause.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { hasServerImage, inspectAll, limitOf, mentionsZooKeeper, startsServer } from '../access/index.js';
import { groupServers } from './group-servers.js';
import { listServerGroups } from './list-groups.js';
import { matchName, type NameMatch } from './match-name.js';
import { readServer, type ContainerServer, type ReadOptions } from './read-server.js';

export interface DockerRequest extends ReadOptions {
  readonly name: string;
  /** The flag in errors: `--docker` or `--to-docker`. */
  readonly flag: string;
  readonly interruption: () => AbortSignal;
}

export interface ContainerServers extends Pick<NameMatch, 'kind' | 'description'> {
  readonly servers: readonly ContainerServer[];
}

/** How long a container may take to write its configuration and start its server, unless `--timeout` is higher. */
const START_MS = 10_000;
const POLL_INTERVAL_MS = 500;

/** Rejects with `not-found` if the name selects no server, and with `usage` if it selects several ensembles. */
export async function discoverServers(engine: Engine, request: DockerRequest): Promise<ContainerServers> {
  const matches = matchName(request.name, await engine.listContainers({}));
  const readings = await Promise.all(matches.map((match) => readMatch(engine, match, request)));
  const [found, other] = readings.filter(({ servers }) => servers.length > 0);
  if (!found) throw await notFoundError(engine, matches, request);
  const isFound = ({ container }: ContainerServer): boolean =>
    found.servers.some((server) => server.container.id === container.id);
  const namesake = other?.servers.find((server) => !isFound(server));
  if (namesake) throw ambiguousNameError(namesake.container, request);
  const groups = groupServers(found.servers);
  if (groups.length > 1) throw severalEnsemblesError(found, groups, request);
  return found;
}

async function readMatch(engine: Engine, match: NameMatch, request: DockerRequest): Promise<ContainerServers> {
  const { kind, description } = match;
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
    if (groupServers(servers).length === 1 || !mayChange) return { kind, description, servers };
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

async function notFoundError(engine: Engine, [match]: readonly NameMatch[], request: DockerRequest): Promise<ZkdError> {
  const message = match
    ? `No ZooKeeper server was found in ${match.description}`
    : `This engine has no compose project, service or container "${request.name}"`;
  const groups = await listServerGroups(engine);
  const choices = groups.map(({ name, containers }) => suggestChoice(containers.join(', '), name, request));
  return new ZkdError('not-found', message, {
    suggestions: choices.length > 0 ? choices : [cmd`docker ps --all`],
    details: { docker: request.name },
  });
}

const suggestChoice = (subject: string, value: string, { flag }: DockerRequest): Suggestion =>
  advice`For ${subject}: ${cmd`${flag} ${value}`}`;

function ambiguousNameError({ id }: ContainerDetails, request: DockerRequest): ZkdError {
  const { name } = request;
  return new ZkdError('usage', `"${name}" is the name of both a compose project and another container`, {
    suggestions: [
      suggestChoice('the project', `${name}/`, request),
      suggestChoice('the container', id.slice(0, 12), request),
    ],
    details: { docker: name },
  });
}

function severalEnsemblesError(
  { description }: ContainerServers,
  groups: readonly (readonly ContainerServer[])[],
  request: DockerRequest,
): ZkdError {
  const ensembles = groups.map((group) => group.map(({ container }) => container.name));
  // A container that has the name of its project can be selected only by its id.
  const valueOf = ({ container: { id, name } }: ContainerServer): string =>
    name === request.name ? id.slice(0, 12) : name;
  const suggestions = groups.flatMap(([first], index) =>
    first ? suggestChoice(ensembles[index]?.join(', ') ?? '', valueOf(first), request) : [],
  );
  return new ZkdError('usage', `The servers of ${description} do not list each other as members: choose one`, {
    suggestions,
    details: { docker: request.name, ensembles },
  });
}
