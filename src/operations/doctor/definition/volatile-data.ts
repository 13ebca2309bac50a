/** Finds the data folders of a container that are neither on a named volume nor on the host. Pure. */
import { setupOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { findStorage } from '../storage.js';

export interface VolatileFolder {
  readonly folder: string;
  readonly place: 'memory' | 'container' | 'anonymous-volume';
}

export function listVolatileFolders(server: ServerFacts): VolatileFolder[] {
  return listMounts(server).flatMap(({ folder, device, mountPoint = '/' }): VolatileFolder[] => {
    if (device === 'tmpfs') return [{ folder, place: 'memory' }];
    if (mountPoint === '/') return [{ folder, place: 'container' }];
    return server.runtime?.anonymousVolumes.includes(mountPoint) ? [{ folder, place: 'anonymous-volume' }] : [];
  });
}

/** The disks are known only while the container is running. */
const listMounts = (server: ServerFacts): readonly { folder: string; device?: string; mountPoint?: string }[] =>
  server.disks ?? setupOf(server)?.dataFolders.map((folder) => findStorage(server, folder)) ?? [];

/** Returns whether a new container would lack data even if it had the same volumes. */
export const losesDataWithContainer = (server: ServerFacts): boolean =>
  listVolatileFolders(server).some(({ place }) => place !== 'anonymous-volume');
