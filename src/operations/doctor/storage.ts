/** Relates the data folders of a container to its mounts. Pure. */
import { isWithin } from '../../znodes/index.js';
import { setupOf } from './members.js';
import type { ServerFacts } from './server-facts.js';

export interface FolderStorage {
  readonly folder: string;
  /** It is undefined if the folder is in the container's own layer. */
  readonly mountPoint: string | undefined;
  /** It is undefined for a folder of the host. */
  readonly volume: string | undefined;
  readonly isAnonymous: boolean;
}

/** Returns where a container stores a folder. */
export function findStorage({ runtime }: ServerFacts, folder: string): FolderStorage {
  const { volumes = {}, bindMounts = [] } = runtime?.container ?? {};
  const enclosing = [...Object.keys(volumes), ...bindMounts].filter((path) => isWithin(path, folder));
  const mountPoint = enclosing.sort((a, b) => b.length - a.length)[0];
  const isAnonymous = mountPoint !== undefined && runtime?.anonymousVolumes.includes(mountPoint) === true;
  return { folder, mountPoint, volume: mountPoint === undefined ? undefined : volumes[mountPoint], isAnonymous };
}

/** Returns the storage of a container's snapshots and logs, in any state of that container. */
export function findDataStorage(server: ServerFacts): { data: FolderStorage; logs: FolderStorage } | undefined {
  const [data, logs = data] = setupOf(server)?.dataFolders ?? [];
  if (!server.runtime?.container || data === undefined || logs === undefined) return undefined;
  return { data: findStorage(server, data), logs: findStorage(server, logs) };
}
