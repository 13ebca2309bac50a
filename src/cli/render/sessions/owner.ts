/** Describes the owner of a session in a few words. */
import { isLoopback } from '../../../runtime/loopback.js';
import { formatProcess } from '../../../runtime/text/process-name.js';
import type { Owner } from '../../../servers/sessions/index.js';

/** This cause is the same for all sessions, so a table would repeat it in every row. */
const NO_ENGINE = 'no container engine was queried';

const CERTAINTY_NOTES = {
  gateway: 'via host',
  declared: 'self-reported',
  'shared-namespace': 'shared address',
} as const;

/** Returns why the owner is unknown, if {@link describeOwner} includes that. */
export function shownCauseOf({ pod, certainty, cause }: Owner): string | null {
  return !pod && certainty === 'unknown' && cause !== NO_ENGINE ? cause : null;
}

/**
 * Returns the name of the owner's pod or container, with the degree of certainty unless the match is exact. Without a
 * container, returns the address and whatever else is known.
 */
export function describeOwner({ container, pod, certainty, address, declared, cause }: Owner): string {
  if (pod) return `pod ${pod.namespace}/${pod.name}`;
  const service = container?.service == null ? '' : ` [${container.service}]`;
  const declaredName = declared && (declared.jobContainer ?? formatProcess(declared));
  const name = container ? `${container.name}${service}` : declaredName || (address ?? '-');
  const state = container && container.state !== 'running' && container.state !== null ? ` (${container.state})` : '';
  if (certainty === 'exact') return `${name}${state}`;
  if (certainty === 'unknown' && cause === NO_ENGINE) return name;
  if (certainty === 'unknown') return [name, cause].filter((part) => part !== null && part !== '-').join(', ') || '-';
  // The note explains the gateway's address, which is not shown for a client that has named itself.
  if (certainty === 'gateway' && name !== address) return name;
  // If the server runs in a container, a client on its loopback interface is in that container, and not on the host.
  if (certainty === 'gateway' && isLoopback(name.replace(/:\d+$/, ''))) return `${name} (via loopback)`;
  return `${name}${state} (${CERTAINTY_NOTES[certainty]})`;
}
