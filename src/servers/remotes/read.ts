/** Reads the files of the remotes. This is synchronous, because every command with a named target starts with it. */
import { readFileSync } from 'node:fs';
import { hasReason, hasSystemCode, messageOf, ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { isObject } from '../../runtime/stored-format.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { userFile } from '../../runtime/user-file.js';
import { formatList } from '../../runtime/text/plural.js';
import { parseRemotes, remoteIn, type StoredRemotes } from './format.js';
import type { Remote } from './remote.js';

/**
 * The paths of the files, which never depend on the working directory, because a remote can run a command. New remotes
 * go to `file`. The other files have the same format, and hold remotes that releases up to 0.11.0 have added.
 */
export interface RemoteFiles {
  readonly file: string;
  readonly platformFile: string;
  readonly loginFile: string;
  readonly versionedFile: string;
}

export function remoteFiles(env: NodeJS.ProcessEnv): RemoteFiles {
  return {
    file: userFile('config', env, 'remotes.json'),
    platformFile: userFile('config', env, 'platform-remotes.json'),
    loginFile: userFile('config', env, 'login-remotes.json'),
    versionedFile: userFile('config', env, 'versioned-remotes.json'),
  };
}

/** Reads all files. A missing file has no remotes. */
export function readRemotes({ file, platformFile, loginFile, versionedFile }: RemoteFiles): StoredRemotes[] {
  return [file, platformFile, loginFile, versionedFile].map((path) => parseRemotes(readText(path), path));
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if (hasSystemCode(error, 'ENOENT', 'ENOTDIR')) return '';
    throw new ZkdError('usage', `Cannot read the remotes file: ${messageOf(error)}`, { cause: error });
  }
}

/** Returns the remotes that this zkd can read, sorted by name. A name that is in two files is listed twice. */
export function listRemotes(env: NodeJS.ProcessEnv, onNewer?: (message: string) => void): Remote[] {
  const readKnown = (stored: StoredRemotes, name: string): Remote | undefined => {
    try {
      return remoteIn(stored, name);
    } catch (error) {
      if (!hasReason(error, 'newer-format')) throw error;
      onNewer?.(messageOf(error));
      return undefined;
    }
  };
  const remotes = readRemotes(remoteFiles(env)).flatMap((stored) =>
    [...stored.entries.keys()].flatMap((name) => readKnown(stored, name) ?? []),
  );
  return remotes.sort((a, b) => compare(a.name, b.name));
}

/** Returns the remote with this name, or undefined if there is none. */
export function findRemote(name: string, env: NodeJS.ProcessEnv): Remote | undefined {
  try {
    return selectRemote(readRemotes(remoteFiles(env)), name);
  } catch (error) {
    if (!(error instanceof ZkdError) || !hasSystemCode(error.cause, 'EACCES', 'EPERM')) throw error;
    logIgnoredError('HOME may be the folder of another user, as it often is in containers', error);
    return undefined;
  }
}

/** Returns whether an entry with this name is protected. It also reads entries that are damaged or too new. */
export function isStoredAsProtected(name: string, env: NodeJS.ProcessEnv): boolean {
  const entries = readRemotes(remoteFiles(env)).map((stored) => stored.entries.get(name));
  return entries.some((entry) => isObject(entry) && Boolean(entry['protect']));
}

/** Two files have a name if an earlier release has added it again, or was killed while it replaced the remote. */
export function selectRemote(files: readonly StoredRemotes[], name: string): Remote | undefined {
  const [remote, other] = files.flatMap((stored) => remoteIn(stored, name) ?? []);
  if (!other) return remote;
  const holders = files.filter(({ entries }) => entries.has(name));
  const paths = formatList(holders.map(({ file }) => `"${file}"`));
  throw new ZkdError('usage', `There are two remotes named "${name}", in ${paths}`, {
    suggestions: [
      advice`To compare them: ${cmd`zkd remote ls --output wide`}`,
      'To keep one, add it again with "zkd remote add --replace"',
    ],
    details: { remote: name },
  });
}
