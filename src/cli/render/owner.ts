/** Describes the owner of a session in a few words. */
import type { Owner } from '../../sessions/index.js';

/**
 * Returns the name of the owner's container, with the degree of certainty unless the match is exact. Without a
 * container, returns the address and whatever else is known.
 */
export function describeOwner({ container, certainty, address, declared, cause }: Owner): string {
  const declaration = declared
    ? [declared.host, declared.pid === null ? null : `pid ${declared.pid}`].filter((part) => part !== null).join(' ')
    : '';
  const service = container?.service == null ? '' : ` [${container.service}]`;
  const name = container ? `${container.name}${service}` : declaration || (address ?? '-');
  const state = container && container.state !== 'running' && container.state !== null ? ` (${container.state})` : '';
  if (certainty === 'exact') return cause === null ? `${name}${state}` : `${name}${state}, ${cause}`;
  if (certainty === 'unknown') return [name, cause].filter((part) => part !== null && part !== '-').join(', ') || '-';
  return `${name}${state} (${certainty})`;
}
