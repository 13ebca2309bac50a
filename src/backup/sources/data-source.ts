/** The snapshots and logs of a server or an ensemble, wherever they are. */
import { posix } from 'node:path';
import type { StepObserver } from '../../runtime/step-observer.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { formatSize } from '../../runtime/text/quantities.js';
import type { CommittedRange } from '../formats/committed-range.js';
import { isDataFile, type Folder } from '../formats/data-files.js';

/** The sizes of files by their names. */
export type Listing = ReadonlyMap<string, number>;

export interface DataSource {
  readonly files: Readonly<Record<Folder, Listing>>;
  /** Yields a file as far as it went when it was listed. The caller may stop early. */
  read(folder: Folder, name: string): Bytes;
  /** Known of a backup and of a running member: up to this time, the files have all changes, and at least this one. */
  readonly wholeUntil?: { readonly timeMs: number; readonly zxid: bigint };
  /** What is doubtful about the state in these files, although loading them shows no fault. */
  readonly warning?: string | undefined;
  /** Set for an ensemble. `files` then has the snapshots of all members, and the logs of the first. */
  readonly ensemble?: EnsembleLogs;
}

export interface EnsembleLogs {
  /** A member is read only where those before it have a gap. */
  readonly members: readonly DataSource[];
  readonly committed: CommittedRange;
  /** Names the members whose files cannot be read. It is added to the message about a gap. */
  readonly unread?: string | undefined;
}

/** Where files of servers may be, at any depth: a folder, a volume or a container. */
export interface DataPlace {
  /** By their paths. */
  readonly folders: ReadonlyMap<string, Listing>;
  read(path: string, size: number): Bytes;
}

export interface FolderInPlace {
  readonly place: DataPlace;
  readonly path: string;
}

export function sourceOf(found: Readonly<Record<Folder, FolderInPlace | undefined>>): DataSource {
  const list = (folder: Folder): Listing =>
    new Map(
      [...(found[folder]?.place.folders.get(found[folder].path) ?? [])].filter(([name]) => isDataFile(folder, name)),
    );
  const files = { data: list('data'), datalog: list('datalog') };
  return {
    files,
    async *read(folder, name) {
      const within = found[folder];
      const size = files[folder].get(name);
      if (within && size) yield* beginningOf(within.place.read(posix.join(within.path, name), size), size);
    },
  };
}

export async function* beginningOf(content: Bytes, length: number): AsyncGenerator<Uint8Array, void, undefined> {
  let left = length;
  for await (const chunk of content) {
    yield chunk.subarray(0, left);
    left -= chunk.length;
    if (left <= 0) return;
  }
}

export interface ReadContext {
  readonly observer: StepObserver;
  readonly signal: AbortSignal;
}

/** Reading ends at an interruption, and reports how far it has come. */
export function watchedSource(source: DataSource, signal: AbortSignal, onProgress: (note: string) => void): DataSource {
  let bytes = 0;
  let reportedAt = performance.now();
  const watch = (one: DataSource): DataSource => ({
    ...one,
    ...(one.ensemble && { ensemble: { ...one.ensemble, members: one.ensemble.members.map(watch) } }),
    async *read(folder, name) {
      for await (const chunk of one.read(folder, name)) {
        signal.throwIfAborted();
        bytes += chunk.length;
        if (performance.now() - reportedAt > 1000) {
          reportedAt = performance.now();
          onProgress(`${formatSize(bytes)} read, at ${name}`);
        }
        yield chunk;
      }
    },
  });
  return watch(source);
}
