/** Tells the servers from the other containers that a name selects. */
import { COMPOSE_LABEL, type ContainerDetails, type Engine } from '../../engine/index.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import {
  hasServerImage,
  isServerCommand,
  mentionsZooKeeper,
  startsOtherServer,
  startsServer,
} from '../access/index.js';
import type { ContainerServer, ReadOptions } from './container-server.js';
import { readCandidate } from './read-server.js';
import { withSocketPort } from './socket-port.js';

export interface Selection {
  readonly servers: readonly ContainerServer[];
  /** The containers that were read, including the servers. */
  readonly candidates: readonly ContainerServer[];
}

/**
 * A server that is part of another program counts only if there is no other. Unless the user has named a container,
 * zkd runs nothing in it without a sign of a server.
 */
export async function selectServers(
  engine: Engine,
  containers: readonly ContainerDetails[],
  options: ReadOptions & { readonly areNamed: boolean },
): Promise<Selection> {
  const read = (some: readonly ContainerDetails[]): Promise<ContainerServer[]> =>
    Promise.all(some.map((container) => readCandidate(engine, container, options)));
  const addPorts = (some: readonly ContainerServer[]): Promise<ContainerServer[]> =>
    Promise.all(some.map((server) => withSocketPort(engine, server, options)));
  const likely = containers.filter((each) => options.areNamed || startsServer(each) || looksLikeServer(each));
  const candidates = await read(likely);
  const confirmed = selectConfirmed(candidates);
  if (confirmed.length > 0) return { servers: await addPorts(confirmed), candidates };

  const rest = containers.filter((container) => !likely.includes(container));
  const signs = await Promise.all(rest.map((container) => showsServer(engine, container)));
  const all = [...candidates, ...(await read(rest.filter((_, index) => signs[index])))];
  // The configuration of such a container, if it has one, is not that of its process.
  const searched = await addPorts(all.map((each) => (each.isConfirmed ? each : { ...each, isPortGuessed: true })));
  const servers = searched.filter(({ isConfirmed, container }) => isConfirmed || startsOtherServer(container));
  return { servers, candidates: all };
}

async function showsServer(engine: Engine, container: ContainerDetails): Promise<boolean> {
  if (startsOtherServer(container)) return true;
  if (container.state !== 'running') return false;
  const onError = ignoreError('The user can name the container', { fallback: [] });
  return (await engine.listProcesses(container.id).catch(onError)).some(isServerCommand);
}

/** The project's name is left out, because all of its containers have it. */
export const looksLikeServer = (container: ContainerDetails): boolean =>
  hasServerImage(container) || mentionsZooKeeper({ ...container, name: container.labels[COMPOSE_LABEL.service] ?? '' });

/** A container with a start script of its own is a server once it has run one, or if a server lists it as a member. */
function selectConfirmed(candidates: readonly ContainerServer[]): ContainerServer[] {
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
