/** Writes znodes into a folder. It follows no symbolic link there, and only the owner can read new files. */
import { createHash } from 'node:crypto';
import type { BigIntStats } from 'node:fs';
import { lstat, mkdir, readdir, readFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { hasSystemCode, messageOf, ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { replaceFile } from '../../runtime/replace-file.js';
import { nodeName } from '../../zookeeper/index.js';
import { DATA_FILE, isHidden, isInFolder } from './layout.js';

export type FileAction = 'created' | 'overwritten' | 'unchanged';

export interface FolderWriterOptions {
  readonly dryRun: boolean;
  /** Whether an existing file with other content may be replaced. The path is relative to the folder. */
  readonly mayOverwrite: (file: string) => boolean;
  readonly onFile: (action: FileAction) => void;
}

export interface ExportedNode {
  /** The path relative to the root of the tree. */
  readonly path: string;
  readonly data: Buffer;
  readonly hasChildren: boolean;
}

/** The reason why one znode cannot be written. The other znodes are not affected. */
export class FileConflict extends Error {}

/** The longest name on the usual file systems. */
const MAX_NAME_BYTES = 255;
const TEMPORARY_NAME = /^\.zkd-[0-9a-f]{16}\.part$/;
/** The errors that concern a single file, unlike a full disk. */
const FILE_ERROR_CODES = ['ENAMETOOLONG', 'EINVAL', 'EILSEQ', 'EACCES', 'EPERM', 'EEXIST'];

export class FolderWriter {
  readonly #root: string;
  readonly #options: FolderWriterOptions;
  /** The written files, by a form of their path in which case and Unicode normalisation do not matter. */
  readonly #written = new Map<string, string>();
  /** The entries of existing folders for which there was no znode so far. */
  readonly #extras = new Set<string>();

  /** `root` must be free of symbolic links. */
  constructor(root: string, options: FolderWriterOptions) {
    this.#root = root;
    this.#options = options;
  }

  /** The files and folders that an import would add to the written znodes, relative to the folder. */
  get extras(): string[] {
    return [...this.#extras].sort();
  }

  /** Writes a znode, after its parent. Rejects with a {@link FileConflict} if the folder cannot hold it. */
  async write(node: ExportedNode): Promise<void> {
    try {
      await this.#write(node);
    } catch (error) {
      if (error instanceof FileConflict) throw error;
      if (hasSystemCode(error, 'ENAMETOOLONG')) throw new FileConflict('its path is too long for the file system');
      if (hasSystemCode(error, ...FILE_ERROR_CODES)) throw new FileConflict(messageOf(error));
      throw new ZkdError('failure', `Cannot write ${join(this.#root, node.path)}: ${messageOf(error)}`, {
        cause: error,
      });
    }
  }

  async #write({ path, data, hasChildren }: ExportedNode): Promise<void> {
    checkName(nodeName(path));
    const file = path.slice(1);
    this.#extras.delete(file);
    const existing = await this.#inspect(file);
    const isFolder = path === '/' || hasChildren || existing?.isDirectory() === true;
    if (!isFolder) return this.#writeFile(file, data, existing);
    if (existing && !existing.isDirectory()) throw inTheWayError(file, existing);
    if (!existing && !this.#options.dryRun) await mkdir(join(this.#root, file), { mode: 0o700 });
    if (existing) await this.#addExtras(file);
    const dataFile = join(file, DATA_FILE);
    const existingData = await this.#inspect(dataFile);
    // The data file of an earlier export must not keep data that the znode no longer has.
    if (data.length > 0 || existingData) await this.#writeFile(dataFile, data, existingData);
  }

  async #addExtras(folder: string): Promise<void> {
    for (const name of await readdir(join(this.#root, folder))) {
      if (name !== DATA_FILE && !isHidden(name)) this.#extras.add(join(folder, name));
    }
  }

  /** Returns what exists at a path. Rejects if that is the file of another znode, whose name is only similar. */
  async #inspect(file: string): Promise<BigIntStats | undefined> {
    const existing = await this.#statIfPresent(file);
    const key = file.normalize('NFD').toUpperCase().toLowerCase();
    const similar = this.#written.get(key);
    if (similar === undefined) this.#written.set(key, file);
    else if (existing && existing.ino === (await this.#statIfPresent(similar))?.ino)
      throw new FileConflict(`the file system does not distinguish its name from "${basename(similar)}"`);
    return existing;
  }

  #statIfPresent(file: string): Promise<BigIntStats | undefined> {
    const isMissing = (error: unknown): boolean => hasSystemCode(error, 'ENOENT');
    return lstat(join(this.#root, file), { bigint: true }).catch(ignoreError('The file is new', { only: isMissing }));
  }

  async #writeFile(file: string, data: Buffer, existing: BigIntStats | undefined): Promise<void> {
    const { dryRun, mayOverwrite, onFile } = this.#options;
    const target = join(this.#root, file);
    if (existing) {
      if (!existing.isFile()) throw inTheWayError(file, existing);
      const isSame = Number(existing.size) === data.length && data.equals(await readFile(target));
      if (isSame) {
        onFile('unchanged');
        return;
      }
      if (!mayOverwrite(file)) throw new FileConflict(`"${file}" has other content, and the plan does not replace it`);
    }
    if (!dryRun) {
      const temporaryPathOf = (resolved: string): string => this.#temporaryPathOf(resolved);
      await replaceFile(target, { temporaryPathOf, toWriteError: (error) => error as Error }, (write) => write(data));
    }
    onFile(existing ? 'overwritten' : 'created');
  }

  /** Returns the same short name in each run, so that the next run removes what a killed one has left. */
  #temporaryPathOf(target: string): string {
    if (!isInFolder(this.#root, target)) throw new FileConflict('its file was replaced by a symbolic link');
    const hash = createHash('sha256').update(basename(target)).digest('hex');
    return join(dirname(target), `.zkd-${hash.slice(0, 16)}.part`);
  }
}

function checkName(name: string): void {
  if (name === DATA_FILE) throw new FileConflict("its name is reserved for the file with its parent's data");
  if (TEMPORARY_NAME.test(name)) throw new FileConflict('its name is reserved for temporary files');
  if (Buffer.byteLength(name) > MAX_NAME_BYTES)
    throw new FileConflict(`its name is longer than ${MAX_NAME_BYTES} bytes`);
}

function inTheWayError(file: string, existing: BigIntStats): FileConflict {
  if (existing.isSymbolicLink()) return new FileConflict(`"${file}" is a symbolic link`);
  if (existing.isFile()) return new FileConflict(`it has children, but "${file}" is a file`);
  return new FileConflict(`"${file}" is not a regular file`);
}
