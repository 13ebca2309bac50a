/** Describes the owner of a session in a few words. */
import type { Owner } from '../../sessions/index.js';

/**
 * Returns the container's name, with the degree of certainty unless it is exact; or else the address and other known
 * facts.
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
