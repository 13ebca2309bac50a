/** Reads a single key. */
import { ZkdError } from '../../../errors.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { aboutCredentials, cmd } from '../../../runtime/text/suggestion.js';
import { partsOf } from './keys.js';
import { readConfiguration, type ConfigurationKey } from './read.js';

/** Reads a key. Rejects with `not-found` if it does not exist, and with `denied` if it is not readable. */
export async function getKey(
  session: ZooKeeperSession,
  { root, key, signal }: { readonly root: string; readonly key: string; readonly signal?: AbortSignal },
): Promise<ConfigurationKey> {
  const { keys, denied } = await readConfiguration(session, { root, prefix: key, signal });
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
