/** Relates the data folders of a container to its mounts, and finds those that would not outlive it. Pure. */
import { posix } from 'node:path';
import { isWithin } from '../../znodes/index.js';
import { setupOf } from './members.js';
import type { ServerFacts } from './server-facts.js';
import { serviceOf } from './definition/config-source.js';

export interface FolderStorage {
  readonly folder: string;
  /** It is undefined if the folder is in the container's own layer. */
  readonly mountPoint: string | undefined;
  /** It is undefined for a folder of the host. */
  readonly volume: string | undefined;
  readonly isAnonymous: boolean;
  /** Identifies the folder on its engine. It is undefined in the container's own layer. */
  readonly source: string | undefined;
}

/** Returns where a container stores a folder. */
export function findStorage({ runtime }: ServerFacts, folder: string): FolderStorage {
  const { volumes = {}, bindMounts = [], mountSources = volumes } = runtime?.container ?? {};
  const enclosing = [...Object.keys(volumes), ...bindMounts].filter((path) => isWithin(path, folder));
  const mountPoint = enclosing.sort((a, b) => b.length - a.length)[0];
  const isAnonymous = mountPoint !== undefined && runtime?.anonymousVolumes.includes(mountPoint) === true;
  if (mountPoint === undefined) return { folder, mountPoint, volume: undefined, isAnonymous, source: undefined };
  const root = mountSources[mountPoint];
  const source = root && posix.join(root, posix.relative(mountPoint, folder));
  return { folder, mountPoint, volume: volumes[mountPoint], isAnonymous, source };
}

/** Returns the storage of a container's snapshots and logs, in any state of that container. */
export function findDataStorage(server: ServerFacts): { data: FolderStorage; logs: FolderStorage } | undefined {
  const [data, logs = data] = setupOf(server)?.dataFolders ?? [];
  if (!server.runtime?.container || data === undefined || logs === undefined) return undefined;
  return { data: findStorage(server, data), logs: findStorage(server, logs) };
}

export interface VolatileFolder {
  readonly folder: string;
  /**
   * The path to copy to a named volume, and to mount that at. An anonymous volume is replaced as a whole, because it
   * may have other files, and because the engine would create the folders above a deeper mount as root.
   */
  readonly target: string;
  readonly place: 'memory' | 'container' | 'anonymous-volume';
}

export function listVolatileFolders(server: ServerFacts): VolatileFolder[] {
  return listMounts(server).flatMap(({ folder, device, mountPoint = '/' }): VolatileFolder[] => {
    if (device === 'tmpfs') return [{ folder, target: folder, place: 'memory' }];
    if (mountPoint === '/') return [{ folder, target: folder, place: 'container' }];
    const isAnonymous = server.runtime?.anonymousVolumes.includes(mountPoint);
    return isAnonymous ? [{ folder, target: mountPoint, place: 'anonymous-volume' }] : [];
  });
}

/** Returns one folder for each named volume that the server needs. */
export const listFoldersToMove = (server: ServerFacts): VolatileFolder[] => [
  ...new Map(listVolatileFolders(server).map((folder) => [folder.target, folder])).values(),
];

/** The disks are known only while the container is running. */
const listMounts = (server: ServerFacts): readonly { folder: string; device?: string; mountPoint?: string }[] =>
  server.disks ?? setupOf(server)?.dataFolders.map((folder) => findStorage(server, folder)) ?? [];

/** Returns whether a new container would lack data even if compose created it. */
export const losesDataWithContainer = (server: ServerFacts): boolean =>
  listVolatileFolders(server).some(
    ({ place }) => place !== 'anonymous-volume' || serviceOf(server)?.dropsAnonymousVolumes,
  );
