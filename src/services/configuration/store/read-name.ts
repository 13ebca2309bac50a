/** Reads everything that one name stands for. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { isBelow, keyOfPath, parentOf } from './keys.js';
import { readConfiguration, type Configuration } from './read.js';
import { enclosingNamesOf } from './types.js';

export interface NameRequest {
  readonly root: string;
  readonly name: string;
  readonly signal?: AbortSignal;
}

/**
 * Reads the keys below a name. If the name is a collection, the result also has that collection and its elements. Only
 * then is the whole folder read, because an element such as `hosts[0]` is next to its list, and not below it.
 */
export async function readName(session: ZooKeeperSession, { root, name, signal }: NameRequest): Promise<Configuration> {
  const below = await readConfiguration(session, { root, prefix: name, signal });
  if (!below.isCollection) return below;
  const folder = await readConfiguration(session, { root, prefix: parentOf(name) ?? name, signal });
  const isInside = (key: string): boolean => key === name || enclosingNamesOf(key).includes(name);
  const isRelevant = (key: string): boolean => isInside(key) || isBelow(key, name);
  return {
    root,
    revision: folder.revision,
    keys: new Map([...folder.keys].filter(([key]) => isInside(key))),
    collections: new Map([...folder.collections].filter(([key]) => isInside(key))),
    denied: folder.denied.filter((path) => isRelevant(keyOfPath(root, path) ?? '')),
  };
}
