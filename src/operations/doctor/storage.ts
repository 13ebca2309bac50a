/** Relates the data folders of a container to its mounts, and finds those that would not outlive it. Pure. */
import { posix } from 'node:path';
import { isWithin } from '../../znodes/index.js';
import type { ContainerRun } from '../../servers/access/index.js';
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
  const location = locateFolder(runtime?.container ?? {}, folder);
  const { mountPoint } = location;
  const isAnonymous = mountPoint !== undefined && runtime?.anonymousVolumes.includes(mountPoint) === true;
  return { folder, ...location, isAnonymous };
}

export function locateFolder(
  mounts: Partial<Pick<ContainerRun, 'volumes' | 'bindMounts' | 'mountSources'>>,
  folder: string,
): Pick<FolderStorage, 'mountPoint' | 'volume' | 'source'> {
  const { volumes = {}, bindMounts = [], mountSources = volumes } = mounts;
  const enclosing = [...Object.keys(volumes), ...bindMounts].filter((path) => isWithin(path, folder));
  const mountPoint = enclosing.sort((a, b) => b.length - a.length)[0];
  if (mountPoint === undefined) return { mountPoint, volume: undefined, source: undefined };
  const root = mountSources[mountPoint];
  const source = root && posix.join(root, posix.relative(mountPoint, folder));
  return { mountPoint, volume: volumes[mountPoint], source };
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

/** Returns the suffix with which no volume has any of these names. It is empty if they are all free. */
export function findFreeSuffix({ volumeTimes }: ServerFacts, names: readonly string[]): string {
  for (let number = 1; ; number += 1) {
    const suffix = number === 1 ? '' : `-${number}`;
    if (!names.some((name) => volumeTimes?.has(name + suffix))) return suffix;
  }
}

/** Returns the start of a script that copies to new volumes. It exits if a pattern matches any file. */
export const requireNoFiles = (pattern: string): string =>
  `if ls -d ${pattern} 2>/dev/null; then echo Nothing was copied, because the volume is not empty >&2; exit 1; fi`;
