/** Extends a fix that replaces a container to all servers that have the same fault. Pure. */
import { advice, effectOf, type Suggestion } from '../../../runtime/text/suggestion.js';
import { isAvailable, labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import type { Problem } from './ranking.js';

/** Says on which servers to follow a fix, and in which order, if it concerns several. */
export function nameServersOf(
  fix: Suggestion,
  problems: readonly Problem[],
  servers: readonly ServerFacts[],
): Suggestion {
  const effect = effectOf(fix);
  const owners = problems.filter(({ fixes }) => fixes.some((other) => String(other) === String(fix)));
  const affected = servers.filter(
    ({ name }) => effect === 'replaces-all-containers' || owners.some(({ server }) => server === name),
  );
  if (effect === undefined || affected.length < 2) return fix;
  // A server that is down cannot cost the quorum.
  const ordered = affected.toSorted((a, b) => Number(isAvailable(a)) - Number(isAvailable(b)));
  const names = new Intl.ListFormat('en-GB').format(ordered.map(labelOf));
  const order = affected.some(isAvailable) ? ', one at a time, and wait until each serves again' : '';
  return advice`${fix}. Do this for ${names}${order}`;
}
