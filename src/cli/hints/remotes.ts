/** Adds what zkd knows about remotes to the suggestions of an error. */
import type { ZkdError } from '../../errors.js';
import { listRemotes, type Remote } from '../../remotes/index.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { findSimilarWords } from '../../runtime/text/similar-words.js';
import { isAboutCredentials } from '../explain-denial.js';

/** Returns the names of the remotes, or none if their file cannot be read. */
export function listRemoteNames(env: NodeJS.ProcessEnv): string[] {
  try {
    return listRemotes(env).map(({ name }) => name);
  } catch (error) {
    logIgnoredError('The original error is reported', error);
    return [];
  }
}

/** Suggests a remote with a similar name if the ensemble that the user has named cannot be found. */
export function suggestSimilarRemote(error: ZkdError, name: string, env: NodeJS.ProcessEnv): ZkdError {
  const isNotFound = error.code === 'not-found' && 'cluster' in error.details;
  if (!isNotFound && error.code !== 'engine-unavailable') return error;
  const [similar] = findSimilarWords(name, listRemoteNames(env));
  if (similar === undefined) return error;
  return error.suggesting([`Did you mean the remote "${similar}"?`, ...error.suggestions]);
}

/** Replaces the advice to set credentials in a variable, which a remote ignores. */
export function explainRemoteCredentials(error: ZkdError, { name, access }: Remote): ZkdError {
  if (!error.suggestions.some(isAboutCredentials)) return error;
  const file = access['auth-file'];
  const advice =
    file === undefined
      ? `Remote "${name}" has no credentials: pass --auth-file FILE, or save that flag with "zkd remote add --replace"`
      : `Check the credentials of remote "${name}" in "${file}", or pass others with --auth-file FILE`;
  return error.suggesting([advice, ...error.suggestions.filter((suggestion) => !isAboutCredentials(suggestion))]);
}
