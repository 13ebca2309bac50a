/** How a tree is stored in a folder. The layout is that of Solr's `upconfig` and `downconfig`. */
import { sep } from 'node:path';

/** The file that holds the data of the znode for which its folder stands. */
export const DATA_FILE = 'zknode.data';

/** Whether an import skips a file or folder with this name. */
export const isHidden = (name: string): boolean => name.startsWith('.');

/** Whether a file is the folder or below it. Both paths must be absolute and free of symbolic links. */
export function isInFolder(folder: string, file: string): boolean {
  return file === folder || file.startsWith(folder.endsWith(sep) ? folder : `${folder}${sep}`);
}
