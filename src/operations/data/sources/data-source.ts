/** An interface to the snapshots and logs of a server or an ensemble, wherever they are stored. */
import { posix } from 'node:path';
import type { Bytes } from '../../../runtime/streams/tar.js';
import { formatSize } from '../../../runtime/text/quantities.js';
import type { DataLocation, Listing, RemoteFile } from '../../../servers/access/index.js';
import { isDataFile, type Confidence, type Folder } from '../../../zookeeper/files/index.js';
import type { ActionContext } from '../../../action-context.js';

export interface DataSource {
  readonly files: Readonly<Record<Folder, Listing>>;
  /** Yields a file up to the size that it had when it was listed. The caller may stop early. */
  read(folder: Folder, name: string, options?: Pick<DataSource, 'isReadOnce'>): Bytes;
  /** Opens a file that has to be transferred, for reading parts of it. Such reads bypass the cache. */
  readonly open?: (folder: Folder, name: string) => RemoteFile | undefined;
  /** Whether the files are not needed again, and should not be added to the cache. */
  readonly isReadOnce?: boolean;
  /** Whether the intact records behind damage in one server's logs are read too. They must not be replayed. */
  readonly skipsDamage?: boolean;
  /** Whether the source was opened to load a state, which reads the logs again after their history. */
  readonly isForRestore?: boolean;
  /** The time and zxid up to which the files contain all changes. Only known for a backup or a running member. */
  readonly completeUntil?: { readonly timeMs: number; readonly zxid: bigint };
  /** Whether these are a server's current files, which no quorum has confirmed. */
  readonly isUnconfirmed?: boolean;
  /** Whether the user has named the logs apart from the snapshots, so that they may not belong together. */
  readonly hasSeparateLogs?: boolean;
  /** Set if the later files continue from less data: the last zxid that a restore uses by default. */
  readonly endsAt?: bigint;
  /** The highest zxid in the files of all servers that these files were compared with. */
  readonly knownZxid?: bigint;
  /** A warning about the state in these files that loading them would not reveal. */
  readonly warning?: string;
  /** Set for an ensemble. `files` then has the snapshots of all members, and the logs of the first. */
  readonly ensemble?: EnsembleLogs;
}

export interface EnsembleLogs {
  /** The files of each member. A member's logs are read only to fill the gaps in the logs of the members before it. */
  readonly members: readonly DataSource[];
  /** The last zxid that is known to be committed. */
  readonly lastZxid: bigint;
  /** The epoch changes in the logs that were scanned so far, by the index of the member and the start of the log. */
  readonly epochChanges: Map<string, readonly EpochChange[]>;
  /** Names the members whose files cannot be read. It is added to the message about a gap. */
  readonly unread?: string;
}

/** Two transactions of different epochs that follow each other in a member's logs. */
export interface EpochChange {
  readonly last: bigint;
  readonly next: bigint;
  readonly confidence: Confidence;
}

export interface LocatedFolder {
  readonly location: DataLocation;
  readonly path: string;
}

export function sourceOf(folders: Readonly<Record<Folder, LocatedFolder | undefined>>): DataSource {
  const list = (folder: Folder): Listing => {
    const located = folders[folder];
    const entries = [...(located?.location.folders.get(located.path) ?? [])];
    return new Map(entries.filter(([name]) => isDataFile(folder, name)));
  };
  const files = { data: list('data'), datalog: list('datalog') };
  const opened = new Map<string, RemoteFile | undefined>();
  return {
    files,
    open(folder, name) {
      const located = folders[folder];
      const size = files[folder].get(name);
      if (located && size && !opened.has(name))
        opened.set(name, located.location.open?.(posix.join(located.path, name), size));
      return opened.get(name);
    },
    async *read(folder, name) {
      const located = folders[folder];
      const size = files[folder].get(name);
      if (located && size) yield* takeBytes(located.location.read(posix.join(located.path, name), size), size);
    },
  };
}

export async function* takeBytes(content: Bytes, length: number): AsyncGenerator<Uint8Array, void, undefined> {
  let remaining = length;
  for await (const chunk of content) {
    yield chunk.subarray(0, remaining);
    remaining -= chunk.length;
    if (remaining <= 0) return;
  }
}

export type ReadContext = Pick<ActionContext, 'observer' | 'signal'>;

/** Wraps a source so that reading reports its progress once a second, and stops when the signal aborts. */
export function withProgress(source: DataSource, signal: AbortSignal, onProgress: (note: string) => void): DataSource {
  let bytes = 0;
  let reportedAt = performance.now();
  const trackProgress = (inner: DataSource): DataSource => ({
    ...inner,
    ...(inner.ensemble && { ensemble: { ...inner.ensemble, members: inner.ensemble.members.map(trackProgress) } }),
    async *read(folder, name, options) {
      for await (const chunk of inner.read(folder, name, options)) {
        signal.throwIfAborted();
        bytes += chunk.length;
        if (performance.now() - reportedAt > 1000) {
          reportedAt = performance.now();
          onProgress(`${formatSize(bytes)} read, now at ${name}`);
        }
        yield chunk;
      }
    },
  });
  return trackProgress(source);
}
