/** The name that a contender gives itself, as all views show it. */
import type { Contender } from '../../../services/recipes/index.js';
import { contenderName, shortenName } from '../../../services/recipes/inspect/contender.js';

/** Returns the name as a suffix, which is empty if the contender has none. */
export function quoteName(contender: Pick<Contender, 'data' | 'owner'>): string {
  const name = contenderName(contender);
  return name === null ? '' : ` “${shortenName(name)}”`;
}
