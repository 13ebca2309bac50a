/** The files of a server, wherever they are stored. */
import type { Bytes } from '../runtime/streams/tar.js';

/** The sizes of files by their names. */
export type Listing = ReadonlyMap<string, number>;

/** A folder, a volume or a container that may contain the files of servers, at any depth. */
export interface DataLocation {
  /** The listing of each folder, by its path. */
  readonly folders: ReadonlyMap<string, Listing>;
  read(path: string, size: number): Bytes;
}
