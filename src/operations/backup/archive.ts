/**
 * Writes backups. A backup is a gzipped tar archive with the files from a server's folders `data` and `datalog`,
 * followed by the manifest. Files are streamed, and never held in memory completely.
 */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { ZOOKEEPER_UID } from '../../cluster/index.js';
import { ZkdError } from '../../errors.js';
import { END_OF_TAR, joinChunks, encodeTarEntry, type Bytes } from '../../runtime/streams/tar.js';
import { generateZeros } from '../../runtime/streams/zeros.js';
import {
  archivePath,
  catchDamage,
  DamageError,
  FOLDERS,
  isSealed,
  LogReader,
  logsSince,
  readSnapshot,
  SEAL_BYTES,
  snapshotsIn,
  VERSION_FOLDER,
  zxidIn,
  type Folder,
  type Transaction,
} from '../../zookeeper/files/index.js';
import { LogChain, type BackupFile, type DataSource, type LogFault } from '../data/index.js';
import { MIB } from '../../runtime/bytes.js';

const OWNER = { uid: ZOOKEEPER_UID, gid: ZOOKEEPER_UID };
/** Each chunk passes through several streams, so a few large chunks are much faster than many small ones. */
const CHUNK_BYTES = MIB;

const folderEntry = (name: string): Bytes => encodeTarEntry({ name: `${name}/`, size: 0, mode: 0o755, ...OWNER });
const fileEntry = (name: string, size: number, content: Bytes): Bytes =>
  encodeTarEntry({ name, size, mode: 0o644, ...OWNER }, content);

/** Examines the files while they are copied. */
export interface CopyInspector {
  /** Yields a snapshot unchanged. The newest snapshot comes first. */
  readSnapshot(name: string, content: Bytes): Bytes;
  addTransaction(transaction: Transaction): void;
}

/** Copies the files of a server into an archive, and records what it has copied. */
export class DataCopy {
  readonly files: BackupFile[] = [];
  /** The time of the last transaction in the logs. */
  timeMs: number | undefined;
  /** The size of the largest transaction in the logs. */
  largestBytes = 0;
  #chain = new LogChain(0n, []);

  constructor(
    private readonly source: DataSource,
    private readonly inspector?: CopyInspector,
  ) {}

  get zxid(): bigint {
    return this.#chain.zxid ?? 0n;
  }

  /**
   * Yields the files as parts of a tar archive. The server may be running: the copy has the newest snapshot that was
   * complete when the files were listed, and all logs since the start of that snapshot. With `since`, it also has the
   * older files back to that zxid.
   */
  async *parts(since?: bigint): AsyncGenerator<Uint8Array, void, undefined> {
    for (const folder of FOLDERS) {
      yield* folderEntry(folder);
      yield* folderEntry(`${folder}/${VERSION_FOLDER}`);
    }
    const { data, datalog } = this.source.files;
    const completeZxids: bigint[] = [];
    for (const name of snapshotsIn([...data.keys()])) {
      const sealed = isSealed(name, yield* this.#copyFile('data', name));
      if (sealed !== false) completeZxids.push(zxidIn(name));
      // The newest snapshot may be unfinished. A compressed snapshot does not show whether it is finished, so two
      // compressed snapshots are copied.
      const hasCompleteSnapshot = sealed ?? completeZxids.length > 1;
      const isOldEnough = since === undefined || zxidIn(name) <= since;
      if (hasCompleteSnapshot && isOldEnough) break;
    }
    const oldest = completeZxids.at(-1);
    if (oldest === undefined) throw noSnapshotError(snapshotsIn([...data.keys()]));
    this.#chain = new LogChain(completeZxids[0], []);
    for (const name of logsSince([...datalog.keys()], oldest)) yield* this.#copyFile('datalog', name);
  }

  /** Yields the tar entry of a file, and returns the last bytes of that file. */
  async *#copyFile(folder: Folder, name: string): AsyncGenerator<Uint8Array, Uint8Array, undefined> {
    const path = archivePath(folder, name);
    const sizeBytes = this.source.files[folder].get(name) ?? 0;
    let lastBytes: Uint8Array = new Uint8Array();
    if (sizeBytes === 0) return lastBytes;
    const hash = createHash('sha256');
    const log = folder === 'datalog' ? new LogReader(name) : undefined;
    const content = joinChunks(this.source.read(folder, name), CHUNK_BYTES);
    const inspected = log
      ? this.#skipPreallocatedZeros(content, sizeBytes, log)
      : this.inspector?.readSnapshot(name, content);
    const hashedContent = tapChunks(inspected ?? content, (chunk) => {
      hash.update(chunk);
      lastBytes = Buffer.concat([lastBytes, chunk.subarray(-SEAL_BYTES)]).subarray(-SEAL_BYTES);
    });
    yield* fileEntry(path, sizeBytes, hashedContent);
    this.files.push({ path, sizeBytes, usedBytes: log?.usedBytes ?? sizeBytes, sha256: hash.digest('hex') });
    return lastBytes;
  }

  /** Yields a log. The preallocated zeros at its end are generated instead of being read. */
  async *#skipPreallocatedZeros(
    content: Bytes,
    size: number,
    log: LogReader,
  ): AsyncGenerator<Uint8Array, void, undefined> {
    let remainingBytes = size;
    for await (const chunk of content) {
      for (const transaction of log.push(chunk)) {
        this.inspector?.addTransaction(transaction);
        this.timeMs = transaction.timeMs;
        this.largestBytes = Math.max(this.largestBytes, transaction.largestBytes);
        const fault = this.#chain.isNew(transaction) ? this.#chain.add(transaction) : undefined;
        if (fault?.kind === 'loss') throw incompleteBackupError(fault);
      }
      remainingBytes -= chunk.length;
      yield chunk;
      if (log.end) break;
    }
    this.#chain.endLog(log, log.finish());
    if (log.end) yield* generateZeros(remainingBytes);
  }

  /** Reads the copied snapshots from their source once more. Throws unless one of them is intact. */
  async checkSnapshots(): Promise<void> {
    const isCopied = (name: string): boolean => this.files.some(({ path }) => path === archivePath('data', name));
    const faults: string[] = [];
    for (const name of snapshotsIn([...this.source.files.data.keys()]).filter(isCopied)) {
      const snapshot = await readSnapshot(this.source.read('data', name)).catch(catchDamage);
      if (!(snapshot instanceof DamageError)) return;
      faults.push(`${name} is damaged: ${snapshot.message}`);
    }
    throw incompleteBackupError({ message: faults.join('; ') });
  }

  /** Throws if the last log is damaged. Note that a log also looks damaged where its server was still writing. */
  throwIfDamaged(): void {
    const fault = this.#chain.finish();
    if (fault?.kind === 'loss') throw incompleteBackupError(fault);
  }
}

const incompleteBackupError = ({ message }: Pick<LogFault, 'message'>): ZkdError =>
  new ZkdError('failure', `The backup would be incomplete: ${message}`, {
    suggestions: [
      'If the error repeats, do not restart the server, because its data may be only in memory',
      'Save the znodes with "zkd znode export"',
    ],
    details: { reason: 'damaged-files' },
  });

function noSnapshotError([newest]: readonly string[]): ZkdError {
  if (newest === undefined) return incompleteBackupError({ message: 'the server has no snapshot' });
  return incompleteBackupError({ message: `${newest} is truncated, or the server is still writing it` });
}

/** Yields the chunks unchanged, and calls `onChunk` with each. */
export async function* tapChunks(
  content: Bytes,
  onChunk: (chunk: Uint8Array) => unknown,
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of content) {
    onChunk(chunk);
    yield chunk;
  }
}

/** Yields the entry of the file `last`, if there is one, and then the end of the archive. */
export async function* endArchive(last?: SmallFile): AsyncGenerator<Uint8Array, void, undefined> {
  if (last) yield* fileEntry(last.name, last.content.length, Readable.from([last.content]));
  yield END_OF_TAR;
}

interface SmallFile {
  readonly name: string;
  readonly content: Uint8Array;
}

/** Yields all files of one folder as a tar archive, to be unpacked into a member's volume. */
export async function* archiveFolder(
  source: DataSource,
  folder: Folder,
  last?: SmallFile,
): AsyncGenerator<Uint8Array, void, undefined> {
  yield* folderEntry(VERSION_FOLDER);
  for (const [name, size] of source.files[folder])
    yield* fileEntry(`${VERSION_FOLDER}/${name}`, size, source.read(folder, name));
  yield* endArchive(last && { ...last, name: `${VERSION_FOLDER}/${last.name}` });
}
