/** Replaces a file atomically, and runs the reload hook afterwards. */
import { randomBytes } from 'node:crypto';
import { access, constants, readFile, realpath, rm, stat, writeFile, type FileHandle } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { hasSystemCode, messageOf, ZkdError } from '../../../errors.js';
import { replaceFile, type ReplaceOptions } from '../../../runtime/replace-file.js';
import type { FileOwner } from './file-owner.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

export interface OutputFile {
  readonly path: string;
  /**
   * Permissions, such as 0o640. Default: those of the existing file; a new file is readable by its owner only, because
   * it may contain secrets.
   */
  readonly mode?: number;
  /** The owner. Default: the owner of the existing file, or of this process. */
  readonly owner?: FileOwner;
  /** Checks the new file before it replaces the old one. If this rejects, the old file stays. */
  readonly check?: (staged: string) => Promise<void>;
  /**
   * Makes other programs load the new file. If this hook does not complete, the next `updateFile` runs it again, even
   * if the file is already up to date.
   */
  readonly reload?: () => Promise<void>;
}

/**
 * Writes the content to a temporary file, and then renames that file to `path`. Returns false if the file was already
 * up to date. If `path` is a symbolic link, the link is kept and its target is replaced. Rejects with `failure` if the
 * file cannot be written, and with the errors of `check` and `reload`.
 */
export async function updateFile(
  content: Uint8Array,
  { path, mode, owner, check, reload }: OutputFile,
): Promise<boolean> {
  const target = await resolveLinks(path);
  const before = await readExistingFile(target);
  const reloadMarker = siblingOf(target, 'due');
  const isChanged = !before || !isUpToDate(before, { content, mode, owner });
  if (isChanged) {
    const replacement: ReplaceOptions = {
      temporaryPathOf: () => siblingOf(target, randomBytes(6).toString('hex')),
      toWriteError: (error) => writeError(target, error),
      async beforeRename(staged) {
        await check?.(staged);
        if (reload) await withWriteError(target, () => writeFile(reloadMarker, ''));
      },
    };
    await replaceFile(target, replacement, async (write, handle) => {
      await write(content);
      const desiredOwner = owner ?? before;
      if (desiredOwner) await withWriteError(target, () => changeOwner(handle, desiredOwner));
      await withWriteError(target, () => handle.chmod(mode ?? before?.mode ?? 0o600));
    });
  }
  if (reload && (isChanged || (await exists(reloadMarker)))) {
    await reload();
    await rm(reloadMarker, { force: true });
  }
  return isChanged;
}

/** Returns what {@link updateFile} would return, without writing or running anything. Rejects if it could not write. */
export async function previewFileUpdate(content: Uint8Array, { path, mode, owner }: OutputFile): Promise<boolean> {
  const target = await resolveLinks(path);
  const before = await readExistingFile(target);
  if (before && isUpToDate(before, { content, mode, owner })) return false;
  await withWriteError(target, () => access(dirname(target), constants.W_OK));
  return true;
}

/** Whether the last reload hook did not complete, so that it has to run again. */
export async function isReloadDue({ path, reload }: OutputFile): Promise<boolean> {
  if (reload === undefined) return false;
  const target = await resolveLinks(path);
  return exists(siblingOf(target, 'due'));
}

interface ExistingFile extends FileOwner {
  readonly mode: number;
  readonly content: Buffer;
}

/**
 * Returns the path of a hidden file next to `target`. The name ends with a suffix, so that programs which load all
 * configuration files in the folder ignore it.
 */
const siblingOf = (target: string, suffix: string): string =>
  join(dirname(target), `.${basename(target)}.zkd-${suffix}`);

const resolveLinks = (path: string): Promise<string> =>
  realpath(path).catch(ignoreError('The file may not exist yet', { fallback: path }));

const exists = (path: string): Promise<boolean> =>
  access(path).then(() => true, ignoreError('The marker exists only while a reload is pending', { fallback: false }));

async function readExistingFile(target: string): Promise<ExistingFile | undefined> {
  const found = await stat(target).catch((error: unknown) => {
    if (hasSystemCode(error, 'ENOENT')) return undefined;
    throw writeError(target, error);
  });
  if (!found) return undefined;
  if (!found.isFile()) throw new ZkdError('usage', `"${target}" is not a regular file`);
  const content = await withWriteError(target, () => readFile(target));
  return { mode: found.mode & 0o7777, uid: found.uid, gid: found.gid, content };
}

function isUpToDate(
  before: ExistingFile,
  { content, mode, owner }: Pick<OutputFile, 'mode' | 'owner'> & { readonly content: Uint8Array },
): boolean {
  const hasOwner =
    owner === undefined || (owner.uid === before.uid && (owner.gid === null || owner.gid === before.gid));
  return hasOwner && (mode === undefined || mode === before.mode) && before.content.equals(content);
}

async function changeOwner(handle: FileHandle, { uid, gid }: FileOwner): Promise<void> {
  const current = await handle.stat();
  if (current.uid !== uid || (gid !== null && current.gid !== gid)) await handle.chown(uid, gid ?? current.gid);
}

async function withWriteError<T>(target: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw writeError(target, error);
  }
}

function writeError(target: string, error: unknown): ZkdError {
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'ENOENT')
    return new ZkdError('usage', `The folder of "${target}" does not exist`, { details: { file: target } });
  // A single file that is mounted into a container cannot be replaced by renaming.
  const suggestions = code === 'EBUSY' ? ['Mount its folder into the container instead of the file'] : [];
  return new ZkdError('failure', `Cannot write "${target}": ${messageOf(error)}`, {
    cause: error,
    suggestions,
    details: { file: target },
  });
}
