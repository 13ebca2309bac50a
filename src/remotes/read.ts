/** Reads the remotes file. This is synchronous, because every command with a named target starts with it. */
import { readFileSync } from 'node:fs';
import { hasSystemCode, messageOf, ZkdError } from '../errors.js';
import { compare } from '../runtime/compare.js';
import { logIgnoredError } from '../runtime/ignore-error.js';
import { userFile } from '../runtime/user-file.js';
import { parseRemotes, remoteIn, type StoredRemotes } from './format.js';
import type { Remote } from './remote.js';

/** Returns the path of the remotes file, which never depends on the working directory. */
export function remotesFile(env: NodeJS.ProcessEnv): string {
  return userFile('config', env, 'remotes.json');
}

/** Reads the file. A missing file has no remotes. */
export function readRemotes(file: string): StoredRemotes {
  return parseRemotes(readText(file), file);
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if (hasSystemCode(error, 'ENOENT', 'ENOTDIR')) return '';
    throw new ZkdError('usage', `Cannot read the remotes file: ${messageOf(error)}`, { cause: error });
  }
}

/** Returns all remotes, sorted by name. */
export function listRemotes(env: NodeJS.ProcessEnv): Remote[] {
  const stored = readRemotes(remotesFile(env));
  return [...stored.entries.keys()].sort(compare).flatMap((name) => remoteIn(stored, name) ?? []);
}

/** Returns the remote with this name, or undefined if there is none. */
export function findRemote(name: string, env: NodeJS.ProcessEnv): Remote | undefined {
  try {
    return remoteIn(readRemotes(remotesFile(env)), name);
  } catch (error) {
    if (!(error instanceof ZkdError) || !hasSystemCode(error.cause, 'EACCES', 'EPERM')) throw error;
    logIgnoredError('HOME may be the folder of another user, as it often is in containers', error);
    return undefined;
  }
}
