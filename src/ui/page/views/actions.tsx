/** The buttons that change a whole tree. */
import type { DataOf } from '../../protocol.js';

export function Actions(_: { readonly path: string; readonly node: NonNullable<DataOf<'node'>> }) {
  return null;
}
