/** Adds what zkd knows about remotes to the suggestions of an error. */
import { hasReason, type ZkdError } from '../../errors.js';
import { listRemotes, type Remote } from '../../servers/remotes/index.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';
import { findSimilarWords } from '../../runtime/text/similar-words.js';
import { cmd, isAboutCredentials, type Suggestion } from '../../runtime/text/suggestion.js';
import { describeEngine } from '../flags/target/engine.js';
import type { Side } from '../target/side.js';

/** The remotes of a command. A side that is an ensemble or a connection string has none. */
interface Sides {
  readonly first?: Remote;
  readonly second?: Remote;
  readonly hasSecondSide: boolean;
}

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
  if (!hasReason(error, 'no-such-ensemble') && error.code !== 'engine-unavailable') return error;
  const [similar] = findSimilarWords(name, listRemoteNames(env));
  if (similar === undefined) return error;
  return error.with({ suggestions: [`Did you mean the remote "${similar}"?`, ...error.suggestions] });
}

/** Replaces the advice to select another engine or other containers, which cannot be combined with a remote. */
export function explainMissingContainers(error: ZkdError, { name, docker }: Remote): ZkdError {
  const isAboutContainers = hasReason(error, 'no-servers', 'servers-not-chosen');
  if (!docker || (error.code !== 'engine-unavailable' && !isAboutContainers)) return error;
  const origin = `Remote "${name}" selects ${docker.name} ${describeEngine(docker.engine)}`;
  return error.with({
    message: `${error.message}\n${origin}`,
    suggestions: [cmd`docker ps --all`, 'To change the remote, add it again with "zkd remote add --replace"'],
    details: { remote: name },
  });
}

/**
 * Replaces the advice about ZKD_AUTH, which a remote ignores, by advice about the remote's credentials. With two sides,
 * zkd cannot tell which has denied the request, so each gets its own advice.
 */
export function explainRemoteCredentials(error: ZkdError, { first, second, hasSecondSide }: Sides): ZkdError {
  const original = error.suggestions.filter(isAboutCredentials);
  if (original.length === 0 || (!first && !hasSecondSide)) return error;
  const fixes = first ? [describeCredentials(first, '')] : original;
  if (second) fixes.push(describeCredentials(second, 'to-'));
  else if (hasSecondSide) fixes.push('If the second ZooKeeper denied the request, pass --to-auth-file FILE');
  return error.with({
    suggestions: [...fixes, ...error.suggestions.filter((suggestion) => !isAboutCredentials(suggestion))],
  });
}

function describeCredentials({ name, access, usesTicket }: Remote, side: Side): Suggestion {
  const file = access['auth-file'];
  const flag = `--${side}auth-file FILE`;
  if (usesTicket) return `Remote "${name}" uses your Kerberos ticket: check it with klist, or pass ${flag}`;
  return file === undefined
    ? `Remote "${name}" has no credentials: pass ${flag}, or save them with "zkd remote add --replace"`
    : `Check the credentials of remote "${name}" in "${file}", or pass others with ${flag}`;
}
