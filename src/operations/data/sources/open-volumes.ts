/** Opens the data folders on several volumes, in one temporary container. It only reads. */
import { posix } from 'node:path';
import { imageOf } from '../../../cluster/index.js';
import type { ContainerSummary, Engine } from '../../../engine/index.js';
import { withCleanUp } from '../../../runtime/async/clean-up.js';
import { ContainerAccess, requireAvailable } from '../../../servers/access/index.js';
import { VERSION_FOLDER } from '../../../zookeeper/files/index.js';
import type { LocatedFolder } from './data-source.js';
import { hasLogs, mountPathOf, withDataFolders } from './list-data-folders.js';
import type { UnusedFolder } from './search-engine.js';

export type OpenFolder = UnusedFolder & LocatedFolder;

export interface VolumeReading {
  /** The time limit for reading the files. */
  readonly limitMs: number;
  readonly signal: AbortSignal;
}

/**
 * Calls `work` with the folders, the last written first, and with a signal for the time limit. The list is empty if no
 * folder has logs. Returns undefined if they could not be listed. `server` provides the image.
 */
export async function withOpenVolumes<Result>(
  engine: Engine,
  { server, volumes, ...reading }: VolumeReading & { server: ContainerSummary; volumes: readonly string[] },
  work: (folders: readonly OpenFolder[], signal: AbortSignal) => Promise<Result>,
): Promise<Result | undefined> {
  // A listing shows only the id of an image that has lost its name.
  const image = imageOf((await engine.findContainer(server.id)) ?? server);
  const sources = volumes.map((volume, index) => ({ volume, index }));
  return withDataFolders(engine, image, sources, async (listed, container) => {
    if (!listed) return undefined;
    const signal = AbortSignal.any([reading.signal, AbortSignal.timeout(reading.limitMs)]);
    if (!listed.some(hasLogs)) return work([], signal);
    const folders = listed.map((folder) => ({
      ...folder,
      path: posix.join(mountPathOf(folder.index), folder.subfolder, VERSION_FOLDER),
    }));
    return withCleanUp(async (defer) => {
      const roots = folders.map(({ path }) => path);
      const location = requireAvailable(
        await new ContainerAccess(engine, container).openFiles(roots, { signal, defer }),
      );
      return work(
        folders.map((folder) => ({ ...folder, location })),
        signal,
      );
    });
  });
}
