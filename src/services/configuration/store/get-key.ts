/** Selects a single key from a configuration that was read with that key as its prefix. */
import { ZkdError } from '../../../errors.js';
import { aboutCredentials, cmd } from '../../../runtime/text/suggestion.js';
import { keyOfPath, partsOf } from './keys.js';
import type { Configuration, ConfigurationKey } from './read.js';

/** Returns whether the prefix is known to have no value of its own, but keys below it. */
export function isFolder({ root, keys, collections, denied }: Configuration, prefix: string): boolean {
  const mayHaveValue = keys.has(prefix) || denied.some((path) => keyOfPath(root, path) === prefix);
  return !mayHaveValue && keys.size + collections.size > 0;
}

/** Throws `not-found` if the key does not exist, and `denied` if it is not readable. */
export function selectKey({ keys, denied }: Configuration, key: string): ConfigurationKey {
  const found = keys.get(key);
  if (found) return found;
  if (denied.length > 0) {
    throw new ZkdError('denied', `No permission to read key "${key}"`, {
      suggestions: [aboutCredentials('Pass credentials with --auth-file or ZKD_AUTH')],
      details: { reason: 'no-auth', key },
    });
  }
  throw new ZkdError('not-found', `Key "${key}" does not exist`, {
    suggestions: [cmd`zkd config ls ${partsOf(key)[0] ?? ''}`],
    details: { reason: 'no-key', key },
  });
}
