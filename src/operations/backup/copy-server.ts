/** Copies the files of one server into a backup, whether or not zkd manages that server. */
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { gzip } from '../../runtime/streams/compress.js';
import type { Bytes } from '../../runtime/streams/tar.js';
import { formatBytes } from '../../runtime/text/quantities.js';
import type { Scope } from '../../servers/access/index.js';
import { formatHex } from '../../zookeeper/index.js';
import { DataCopy, endArchive, type CopyInspector } from './archive.js';
import {
  formatManifest,
  MANIFEST_NAME,
  parseManifest,
  withProgress,
  type BackupManifest,
  type DataSource,
  type ReadContext,
  type SkippedCheck,
} from '../data/index.js';
import type { ExpectedData, LoadedData, VerificationServer } from './verification-server.js';

/** Consumes the backup while it is created. The backup has failed if the writer rejects or the stream throws. */
export type BackupWriter = (bytes: Bytes) => Promise<unknown>;

/** The fields of a manifest that do not follow from the copied files alone. */
export type SourceFacts = Omit<BackupManifest, 'version' | 'createdAt' | 'zxid' | 'lastChangeAt' | 'files'>;

/** A server that a backup may copy. */
export interface BackupSource {
  /** The name within a sentence, such as `member 1`. */
  readonly name: string;
  open(scope: Scope): Promise<OpenedSource>;
}

/** What the temporary server has loaded, or why it could not try. */
export type LoadResult = LoadedData | SkippedCheck;

export interface OpenedSource {
  readonly files: DataSource;
  /** If set, the copy also includes the older snapshots and logs back to this zxid. */
  readonly since?: bigint;
  readonly inspector?: CopyInspector;
  readonly hasDisputedDigests?: boolean;
  /** Creates the temporary server that loads the copy, if there is to be one. */
  createVerifier(): Promise<VerificationServer | undefined>;
  /** Returns the heap of the temporary server. */
  chooseHeap(copy: DataCopy): number;
  /** Throws unless the copy has every write that was acknowledged before the backup started. */
  checkCopy(copy: DataCopy): void;
  /** Describes the backup. Throws if what the temporary server has loaded shows that the copy is unusable. */
  describe(copy: DataCopy, loaded: LoadResult | undefined): SourceFacts | Promise<SourceFacts>;
}

export interface SourceFailure {
  readonly source: BackupSource;
  readonly error: ZkdError;
}

export interface CopyRequest {
  readonly createdAt: string;
  readonly write: BackupWriter;
  /** Whether the writer can start over. If it can, and one server's files are unusable, the next server is copied. */
  readonly isRepeatable?: boolean;
  /** Is called for a complete backup whose temporary server has started, but could not finish loading it. */
  readonly onUnfinishedCheck?: () => void;
}

interface Sources<Source extends BackupSource> {
  readonly sources: readonly Source[];
  /** Returns the error for the case that no server could be copied. */
  toError(failures: readonly SourceFailure[]): ZkdError;
}

/** Copies the first server that works. An incomplete backup has no manifest, and cannot be restored. */
export async function copyFirstUsable<Source extends BackupSource>(
  candidates: Sources<Source>,
  request: CopyRequest,
  context: ReadContext,
): Promise<{ readonly manifest: BackupManifest; readonly source: Source }> {
  const { observer, signal } = context;
  const failures: SourceFailure[] = [];
  /** The number of failures that preceded the latest copy. They have been reported. */
  let reportedCount: number | undefined;
  const openAndCopy = (source: Source): Promise<BackupManifest> =>
    withCleanUp(async (defer) => {
      const opened = await source.open({ signal, defer });
      for (const failure of failures.slice(reportedCount)) observer.warn(describeSwitch(failure, source));
      reportedCount = failures.length;
      return copyServer(source.name, opened, request, { ...context, defer });
    });
  for (const source of candidates.sources) {
    try {
      return { manifest: await openAndCopy(source), source };
    } catch (error) {
      signal.throwIfAborted();
      if (!isCausedByServer(error)) throw error;
      failures.push({ source, error });
      const hasStartedCopy = reportedCount !== undefined;
      if (hasStartedCopy && !request.isRepeatable) break;
    }
  }
  throw candidates.toError(failures);
}

function describeSwitch({ source: { name }, error }: SourceFailure, next: BackupSource): string {
  const subject = `${name.charAt(0).toUpperCase()}${name.slice(1)}`;
  return `${subject} cannot be backed up, so zkd tries ${next.name}: ${messageOf(error)}`;
}

/**
 * Returns whether copying another server might avoid this error. That is not the case for errors of the writer, which
 * have a `file` in their details.
 */
const isCausedByServer = (error: unknown): error is ZkdError =>
  error instanceof ZkdError &&
  !['usage', 'engine-unavailable'].includes(error.code) &&
  error.details['file'] === undefined;

async function copyServer(
  name: string,
  opened: OpenedSource,
  { createdAt, write, onUnfinishedCheck }: CopyRequest,
  { observer, signal, defer }: ReadContext & Scope,
): Promise<BackupManifest> {
  const stepName = `copy the data of ${name}`;
  const verifier = await opened.createVerifier();
  defer(() => verifier?.remove());
  const files = withProgress(opened.files, signal, (note) => observer.update(stepName, note));
  const copy = new DataCopy(files, opened.inspector);
  let manifest: BackupManifest | undefined;
  let loaded: LoadResult | undefined;
  async function* archive(): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      for await (const bytes of copy.parts(opened.since)) {
        await verifier?.write(bytes);
        yield bytes;
      }
      opened.checkCopy(copy);
    } catch (error) {
      // Otherwise the step would still report progress while the next server is copied.
      if (!signal.aborted) observer.end(stepName, 'failed');
      throw error;
    }
    observer.end(stepName, 'done');
    const { hasDisputedDigests } = opened;
    const expected = { zxid: copy.zxid, heapBytes: opened.chooseHeap(copy), hasDisputedDigests };
    loaded = await verifier?.load(expected, observer).catch((error: unknown) => skipIfOutOfMemory(error, expected));
    const facts = await opened.describe(copy, loaded);
    const content = formatManifest({ createdAt, ...facts, ...describeCopy(copy) });
    manifest = parseManifest(content, name);
    yield* endArchive({ name: MANIFEST_NAME, content });
  }
  observer.start(stepName);
  await write(gzip(archive()));
  if (!manifest) throw new ZkdError('failure', 'The backup is incomplete: its output was closed early');
  if (loaded && 'check' in loaded) onUnfinishedCheck?.();
  return manifest;
}

/** Keeps a backup whose temporary server has run out of memory, because that says nothing about the files. */
function skipIfOutOfMemory(error: unknown, { heapBytes }: ExpectedData): SkippedCheck {
  if (!hasReason(error, 'out-of-memory')) throw error;
  return { check: 'load', reason: `it ran out of memory or was killed, with a heap of ${formatBytes(heapBytes)}` };
}

function describeCopy({ zxid, timeMs, files }: DataCopy): Pick<BackupManifest, 'zxid' | 'lastChangeAt' | 'files'> {
  return { zxid: formatHex(zxid), lastChangeAt: timeMs === undefined ? null : new Date(timeMs).toISOString(), files };
}
