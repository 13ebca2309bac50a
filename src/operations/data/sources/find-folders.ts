/** Searches a location for the folders with snapshots or logs. Pure. */
import { posix } from 'node:path';
import type { DataLocation } from '../../../servers/access/index.js';
import { isDataFile, VERSION_FOLDER, type Folder } from '../../../zookeeper/files/index.js';

/**
 * Returns the folders that have files of this kind. It prefers the named folder itself, and then `version-2` folders.
 */
export function findFolders(
  { location, root }: { readonly location: DataLocation; readonly root: string },
  folder: Folder,
): string[] {
  const all = [...location.folders]
    .filter(([, files]) => [...files.keys()].some((name) => isDataFile(folder, name)))
    .map(([path]) => path);
  const direct = [posix.join(root, VERSION_FOLDER), root].find((path) => all.includes(path));
  if (direct !== undefined) return [direct];
  const versionFolders = all.filter((path) => posix.basename(path) === VERSION_FOLDER);
  return versionFolders.length > 0 ? versionFolders.sort() : all.sort();
}
