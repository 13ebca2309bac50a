/** Finds the data that the recreation of a ZooKeeper server by compose would leave behind. Pure. */
import { posix } from 'node:path';
import { isAnonymousVolume, type ContainerDetails } from '../../../engine/index.js';
import type { ServiceMount } from '../project/index.js';

type OldServer = Pick<ContainerDetails, 'volumes' | 'mountSources' | 'tmpfsMounts'>;

export interface NewStorage {
  readonly mounts: readonly Pick<ServiceMount, 'type' | 'source' | 'target'>[];
  /** The paths of the volumes that the image declares. */
  readonly imageVolumes: readonly string[];
}

/** Returns the innermost of the mount points that contains the data of a folder. */
function findMountPoint(folder: string, mountPoints: readonly string[]): string | undefined {
  const data = posix.join(folder, 'version-2/');
  const around = mountPoints.filter((path) => data.startsWith(posix.join(path, '/')));
  return around.toSorted((a, b) => a.length - b.length).at(-1);
}

const sourcesOf = ({ volumes, mountSources }: OldServer): Record<string, string> => ({ ...mountSources, ...volumes });

/** Whether the data of a folder ends with the server's process. */
export function isInMemory(folder: string, old: OldServer): boolean {
  const { tmpfsMounts = [] } = old;
  const path = findMountPoint(folder, [...Object.keys(sourcesOf(old)), ...tmpfsMounts]);
  return path !== undefined && tmpfsMounts.includes(path);
}

/** Whether a new container has the same storage for a folder. Compose passes the anonymous volumes on. */
export function isKept(folder: string, old: OldServer, { mounts, imageVolumes }: NewStorage): boolean {
  const sources = sourcesOf(old);
  const path = findMountPoint(folder, Object.keys(sources));
  const newPath = findMountPoint(folder, [...mounts.map(({ target }) => target), ...imageVolumes]);
  if (path === undefined || path !== newPath) return false;
  const { type = 'volume', source } = mounts.find(({ target }) => target === path) ?? {};
  if (source !== undefined) return source === sources[path];
  return type === 'volume' && isAnonymousVolume(sources[path] ?? '');
}
