/** Reads a backup. It may be as zkd wrote it, decompressed, repacked, or unpacked into a folder. */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { hasCode, messageOf, ZkdError } from '../../../errors.js';
import { readAtMost } from '../../../runtime/streams/read-at-most.js';
import { readTar, type Bytes } from '../../../runtime/streams/tar.js';
import { untilAborted } from '../../../runtime/streams/until-aborted.js';
import { archivePath, decompress, type Folder } from '../../../zookeeper/files/index.js';
import {
  MANIFEST_NAME,
  notABackupError,
  parseManifestWithSecrets,
  type BackupManifest,
  type ParsedManifest,
} from '../formats/manifest.js';
import { sourceOf, type DataSource, type LocatedFolder } from './data-source.js';
import type { FileCopy } from './piped-file.js';

/** Matches the files of a backup, also if they were repacked inside another folder. */
const BACKUP_ENTRY_NAME = /(?<=^|\/)(manifest\.json|data(log)?\/version-2\/[^/]+)$/;

/** This is enough for about 40,000 files. */
const MAX_MANIFEST_KILOBYTES = 8192;

interface ReadOptions {
  /** Is read in place of the file. */
  readonly copy?: FileCopy;
  readonly signal?: AbortSignal;
}

/** Reads a backup like {@link readBackupWithSecrets}, and returns only its manifest. */
export const readBackup = async (file: string, signal?: AbortSignal): Promise<BackupManifest> =>
  (await readBackupWithSecrets(file, { signal })).manifest;

/**
 * Reads a whole backup and compares every file with the manifest. Rejects with `usage` if the file cannot be read, is
 * not a backup, or is damaged or incomplete.
 */
export async function readBackupWithSecrets(file: string, options: ReadOptions = {}): Promise<ParsedManifest> {
  const checksums = new Map<string, string>();
  let parsed: ParsedManifest | undefined;
  for await (const { name, read } of withReadErrors(file, readEntries(file, options))) {
    const isManifest = name === MANIFEST_NAME;
    if (checksums.has(name) || (isManifest && parsed)) throw unreadableError(file, `it contains ${name} twice`);
    const content = withReadErrors(file, read());
    if (isManifest) parsed = await readManifest(content, file);
    else checksums.set(name, await hashContent(content));
  }
  if (!parsed) throw notABackupError(file);
  const damaged = parsed.manifest.files.find(({ path, sha256 }) => checksums.get(path) !== sha256);
  if (!damaged) return parsed;
  const reason = checksums.has(damaged.path) ? 'does not match the checksum in the manifest' : 'is missing';
  throw unreadableError(file, `${damaged.path} ${reason}`);
}

async function readManifest(content: Bytes, file: string): Promise<ParsedManifest> {
  const limit = { label: `The manifest of backup "${file}"`, maxKilobytes: MAX_MANIFEST_KILOBYTES };
  return parseManifestWithSecrets(await readAtMost(content, limit), file);
}

async function hashContent(content: Bytes): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of content) hash.update(chunk);
  return hash.digest('hex');
}

export function backupSource(file: string, backup: BackupManifest, options: ReadOptions = {}): DataSource {
  const { files, createdAt, lastChangeAt, zxid, unconfirmed } = backup;
  async function* read(path: string): AsyncGenerator<Uint8Array, void, undefined> {
    for await (const entry of readEntries(file, options)) {
      if (entry.name !== path) continue;
      yield* entry.read();
      return;
    }
  }
  const locateFolder = (folder: Folder): LocatedFolder => {
    const path = archivePath(folder, '');
    const sizes = files
      .filter((backupFile) => backupFile.path.startsWith(path))
      .map((backupFile) => [backupFile.path.slice(path.length), backupFile.usedBytes] as const);
    return {
      path,
      location: { folders: new Map([[path, new Map(sizes)]]), read: (name) => withReadErrors(file, read(name)) },
    };
  };
  const completeAt = unconfirmed ? lastChangeAt : createdAt;
  const completeUntil = { timeMs: completeAt === null ? 0 : Date.parse(completeAt), zxid: BigInt(zxid) };
  return { ...sourceOf({ data: locateFolder('data'), datalog: locateFolder('datalog') }), completeUntil };
}

async function* readEntries(
  file: string,
  { copy, signal }: ReadOptions,
): AsyncGenerator<{ name: string; read: () => Bytes }, void, undefined> {
  if (!copy && existsSync(join(file, MANIFEST_NAME))) {
    for (const name of await readdir(file, { recursive: true }))
      if (BACKUP_ENTRY_NAME.exec(name)?.[0] === name)
        yield { name, read: () => untilAborted(createReadStream(join(file, name)), signal) };
    return;
  }
  const archive = untilAborted(decompress(copy?.() ?? createReadStream(file)), signal);
  for await (const { name: path, type, content } of readTar(archive)) {
    const name = BACKUP_ENTRY_NAME.exec(path)?.[0];
    if (type === 'file' && name !== undefined) yield { name, read: () => content };
  }
}

/** The explanations of system errors, which do not mean that the backup is damaged. */
const SYSTEM_ERROR_REASONS: ReadonlyMap<string, string> = new Map([
  ['ENOENT', 'the file does not exist'],
  ['EISDIR', 'it is a folder'],
  ['EACCES', 'permission denied'],
]);

/** Yields `parts`, and turns an error into one that says which backup cannot be read, and why. */
async function* withReadErrors<T>(file: string, parts: AsyncIterable<T>): AsyncGenerator<T, void, undefined> {
  try {
    yield* parts;
  } catch (error) {
    if (hasCode(error, 'interrupted', 'terminated')) throw error;
    const systemReason = SYSTEM_ERROR_REASONS.get((error as NodeJS.ErrnoException).code ?? '');
    throw unreadableError(file, systemReason ?? `it is damaged or incomplete (${messageOf(error)})`, error);
  }
}

const unreadableError = (file: string, reason: string, cause?: unknown): ZkdError =>
  new ZkdError('usage', `Backup "${file}" cannot be read: ${reason}`, { cause, details: { file } });
