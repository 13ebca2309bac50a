/** Searches an engine for the places where the data of some servers may have been left. It only reads. */
import { posix } from 'node:path';
import { TEMPORARY_LABEL, imageOf } from '../../../cluster/index.js';
import {
  COMPOSE_LABEL,
  isUp,
  type ContainerDetails,
  type ContainerSummary,
  type Engine,
  type VolumeSummary,
} from '../../../engine/index.js';
import type { ServerImage } from '../../../engine/images/index.js';
import { compare } from '../../../runtime/compare.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import { findStoppedContainers, isAnonymousVolume } from '../../../servers/access/index.js';
import type { Address } from '../../../zookeeper/index.js';
import {
  compareLastWrites,
  ROUNDING_MS,
  withDataFolders,
  type FolderContent,
  type MountSource,
} from './list-data-folders.js';

export interface SearchedServer {
  readonly address: Address;
  /** The name of its container, if it has one. */
  readonly container: string | undefined;
}

/** A folder on a volume that no container has. */
export interface UnusedFolder extends FolderContent {
  readonly volume: string;
}

/** A folder on a mount of a container. */
export interface MountedFolder extends FolderContent {
  readonly container: string;
  readonly mountPoint: string;
  /** The path in that container. */
  readonly path: string;
  /** It is undefined for a folder of the host. */
  readonly volume?: string;
  /** Whether the container may write there, and no other running container has that volume. */
  readonly isExclusive: boolean;
}

/** A stopped container that would publish the address of a server. */
export interface Rival {
  readonly name: string;
  /** The engine's message if its last start has failed. Otherwise it is empty. */
  readonly startError: string;
  readonly folders: readonly MountedFolder[];
}

/** What the search has found for one server. Each list of folders starts with the one that was written last. */
export interface FoundData {
  /** The folders of its own container, including those that it uses. */
  readonly mounted: readonly MountedFolder[];
  readonly unused: readonly UnusedFolder[];
  readonly rivals: readonly Rival[];
  /** Whether an error or the time limit has left out volumes that the containers before these may have used. */
  readonly isCutShort: boolean;
}

interface Source extends MountSource {
  readonly owner?: { readonly container: string; readonly mountPoint: string; readonly isExclusive: boolean };
}

interface Listing {
  readonly folders: readonly (Source & FolderContent)[];
  readonly isCutShort: boolean;
}

const VOLUMES_PER_CONTAINER = 50;
/** After this time, no additional temporary container is started. */
const SEARCH_LIMIT_MS = 30_000;
/** A volume is created with its container, which may start much later. */
const MAX_START_DELAY_MS = 24 * 3_600_000;

/** Leaves out temporary containers, because another zkd may be reading the same volumes. */
const listUserContainers = async (engine: Engine): Promise<ContainerSummary[]> =>
  (await engine.listContainers({})).filter(({ labels }) => !(TEMPORARY_LABEL in labels));

export interface RelatedContainer extends ContainerDetails {
  readonly isRunning: boolean;
}

const repositoryOf = ({ image }: ContainerSummary): string => image.replace(/[:@][^/]*$/, '');

/** Inspects the containers with any release of the servers' images, because a listing has no folders of the host. */
export async function inspectRelatedContainers(engine: Engine, names: readonly string[]): Promise<RelatedContainer[]> {
  const containers = await listUserContainers(engine);
  const repositories = containers.filter(({ name }) => names.includes(name)).map(repositoryOf);
  const related = containers.filter((container) => repositories.includes(repositoryOf(container)));
  const inspected = await Promise.all(related.map(({ id }) => engine.findContainer(id)));
  return inspected.flatMap((container) => (container ? { ...container, isRunning: isUp(container) } : []));
}

/** Returns when each volume was created, by name. Some engines report the last change of a volume instead. */
export async function readVolumeTimes(engine: Engine): Promise<Map<string, number>> {
  const volumes = await engine.listVolumes({});
  return new Map(volumes.map(({ name, createdAt }) => [name, Date.parse(createdAt)]));
}

/** Returns one result for each server, or none if there is no container to search. */
export async function searchEngine(engine: Engine, servers: readonly SearchedServer[]): Promise<FoundData[]> {
  const containers = await listUserContainers(engine);
  const addresses = servers.map(({ address }) => address);
  const rivals = await findStoppedContainers(engine, containers, addresses);
  const own = containers.filter(({ name }) => servers.some(({ container }) => container === name));
  const others = rivals.flat().filter(({ id }) => !own.some((container) => container.id === id));
  const searched = [...own, ...new Set(others)];
  if (!searched[0]) return [];
  const mounts = await Promise.all(searched.map((container) => listMounts(engine, container, containers)));
  const volumes = selectUnusedVolumes(await engine.listVolumes({}), containers, own);
  // A listing shows only the id of an image that has lost its name.
  const image = imageOf((await engine.findContainer(searched[0].id)) ?? searched[0]);
  const { folders, isCutShort } = await listFolders(engine, image, mounts.flat(), volumes);

  const unused = folders.flatMap(({ owner, volume, ...content }) => (owner || !volume ? [] : { ...content, volume }));
  const mountedIn = (name: string | undefined): MountedFolder[] =>
    folders.flatMap(({ owner, ...content }) => {
      if (!owner || owner.container !== name) return [];
      return { ...content, ...owner, path: posix.resolve(owner.mountPoint, `.${content.subfolder}`) };
    });
  const toRival = ({ name, startError }: ContainerDetails): Rival => ({ name, startError, folders: mountedIn(name) });
  return servers.map(({ container }, index) => ({
    mounted: mountedIn(container),
    unused,
    rivals: (rivals[index] ?? []).filter((rival) => others.includes(rival)).map(toRival),
    isCutShort,
  }));
}

/** Lists the folders on the newest unused volumes that are older than a time. It mounts no others. */
export async function listOlderFolders(
  engine: Engine,
  names: readonly string[],
  beforeMs: number,
): Promise<UnusedFolder[]> {
  const { own, unused } = await listOlderVolumes(engine, names, beforeMs);
  if (!own[0] || unused.length === 0) return [];
  const image = imageOf((await engine.findContainer(own[0].id)) ?? own[0]);
  const { folders } = await listFolders(engine, image, [], unused);
  return folders.flatMap(({ volume, ...content }) =>
    volume && content.writtenAtMs <= beforeMs ? { ...content, volume } : [],
  );
}

/** Returns the containers with these names, and the unused volumes that their predecessors may have left. */
export async function listOlderVolumes(
  engine: Engine,
  names: readonly string[],
  beforeMs: number,
): Promise<{ own: ContainerSummary[]; unused: VolumeSummary[] }> {
  const [containers, volumes] = await Promise.all([listUserContainers(engine), engine.listVolumes({})]);
  const own = containers.filter(({ name }) => names.includes(name));
  const older = volumes.filter(({ createdAt }) => !(Date.parse(createdAt) > beforeMs + ROUNDING_MS));
  return { own, unused: selectUnusedVolumes(older, containers, own) };
}

/** Lists the mounts, the newest volumes, and all other volumes that are about as old as the mounted data. */
async function listFolders(
  engine: Engine,
  image: ServerImage,
  mounts: readonly Source[],
  volumes: readonly VolumeSummary[],
): Promise<Listing> {
  const deadlineMs = performance.now() + SEARCH_LIMIT_MS;
  const list = (sources: readonly Source[]): Promise<Listing['folders'] | undefined> =>
    withDataFolders(engine, image, sources, async (listed) => listed);
  const newest = volumes.slice(0, VOLUMES_PER_CONTAINER);
  const anonymous = newest.filter(({ name }) => isAnonymousVolume(name));
  const first = await list([...mounts, ...newest.map(toSource)]).catch((error: unknown) => {
    if (anonymous.length === newest.length) throw error;
    logIgnoredError('A named volume may have a device that cannot be mounted', error);
    return list([...mounts, ...anonymous.map(toSource)]);
  });
  if (!first) return { folders: [], isCutShort: true };

  const folders = [...first];
  const remaining = selectContemporaries(volumes.slice(VOLUMES_PER_CONTAINER), first);
  while (remaining.length > 0) {
    const batch = remaining.splice(0, VOLUMES_PER_CONTAINER);
    const listed = performance.now() < deadlineMs ? await list(batch.map(toSource)) : undefined;
    if (!listed) return { folders, isCutShort: true };
    folders.push(...listed);
    folders.sort(compareLastWrites);
  }
  return { folders, isCutShort: false };
}

const toSource = ({ name }: VolumeSummary): Source => ({ volume: name });

/** Selects the volumes that may have been in use between the first starts on the mounted folders. */
function selectContemporaries(volumes: readonly VolumeSummary[], folders: Listing['folders']): VolumeSummary[] {
  const starts = folders.filter(({ owner }) => owner).map(({ startedAtMs }) => startedAtMs);
  const earliestMs = Math.min(...starts) - MAX_START_DELAY_MS;
  const latestMs = Math.max(...starts) + ROUNDING_MS;
  return volumes.filter(({ createdAt }) => {
    const createdAtMs = Date.parse(createdAt);
    return Number.isNaN(createdAtMs) || (createdAtMs >= earliestMs && createdAtMs <= latestMs);
  });
}

async function listMounts(
  engine: Engine,
  { id, name, volumes }: ContainerSummary,
  containers: readonly ContainerSummary[],
): Promise<Source[]> {
  const { mounts = [] } = await engine.readSpec(id);
  const running = containers.filter((other) => other.id !== id && isUp(other));
  const shared = running.flatMap((other) => Object.values(other.volumes));
  return mounts.flatMap(({ target, hostPath, readOnly }) => {
    const volume = volumes[target];
    if (!volume && !hostPath) return [];
    const isExclusive = !readOnly && !shared.includes(volume ?? '');
    return { volume, hostPath, owner: { container: name, mountPoint: target, isExclusive } };
  });
}

/**
 * Selects the volumes that earlier containers may have left. A named volume may be remote, so it is mounted only
 * if its name or the labels of Compose relate it to a server. The latter also survive a new name of the project.
 */
function selectUnusedVolumes(
  volumes: readonly VolumeSummary[],
  containers: readonly ContainerSummary[],
  own: readonly ContainerSummary[],
): VolumeSummary[] {
  const volumesOf = (group: readonly ContainerSummary[]): Set<string> =>
    new Set(group.flatMap((container) => Object.values(container.volumes)));
  const used = volumesOf(containers);
  const current = volumesOf(own);
  const projects = own.flatMap(({ labels }) => labels[COMPOSE_LABEL.project] ?? []);
  const keys = volumes.flatMap(({ name, labels }) => (current.has(name) ? (labels[COMPOSE_LABEL.volume] ?? []) : []));
  const isRelated = ({ name, labels }: VolumeSummary): boolean =>
    projects.includes(labels[COMPOSE_LABEL.project] ?? '') ||
    keys.includes(labels[COMPOSE_LABEL.volume] ?? '') ||
    own.some((container) => name.startsWith(container.name));
  // Some engines report the last change of a volume as its creation, so this only limits the search.
  return volumes
    .filter((volume) => !used.has(volume.name) && (isAnonymousVolume(volume.name) || isRelated(volume)))
    .sort((a, b) => compare(b.createdAt, a.createdAt) || compare(a.name, b.name));
}
