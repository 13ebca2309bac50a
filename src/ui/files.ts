/** The rules for the files that the web UI reads and saves. The browser and the server share them. Pure. */
import { MIB } from '../runtime/bytes.js';

/** The limit for a file that the user has chosen. It also applies to an export after unpacking. */
export const MAX_FILE_BYTES = 64 * MIB;

/** File systems allow 255 bytes. A character may take three, and an export adds its extension. */
const MAX_NAME_LENGTH = 80;

/** Returns a file name for a znode. It needs no quotes in a shell, is not hidden, and does not look like a flag. */
export function fileNameOf(path: string): string {
  const name = path.slice(path.lastIndexOf('/') + 1).slice(0, MAX_NAME_LENGTH);
  return name.replace(/^[.-]|[^\p{L}\p{M}\p{N}._-]/gu, '_') || 'root';
}
