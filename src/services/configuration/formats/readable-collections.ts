/** Selects the lists and objects whose content is known. Pure. */
import { keyOfPath } from '../store/keys.js';
import type { Configuration } from '../store/read.js';
import { findEnclosingNames, type Collections } from '../store/types.js';

/** Leaves out each collection that contains an unreadable node, because it would look shorter than it is. */
export function selectReadableCollections({ root, collections, denied }: Configuration): Collections {
  if (denied.length === 0) return collections;
  const incomplete = findEnclosingNames(denied.flatMap((path) => keyOfPath(root, path) ?? []));
  return new Map([...collections].filter(([name]) => !incomplete.has(name)));
}
