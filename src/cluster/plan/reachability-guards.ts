/** Rejects plans whose result zkd could not verify, because it cannot reach the members. */
import type { Settings } from '../model/settings.js';
import {
  describeUnreachable,
  publishedEndpointOf,
  reachabilityOf,
  unreachableNewEnsembleError,
  unreachableError,
} from '../observe/reachability.js';
import type { ClientLocation } from '../topology/client-location.js';
import type { Plan } from './plan.js';
import type { UpRequest } from './up-request.js';

/**
 * Rejects the creation of an ensemble that zkd cannot reach, because zkd could not verify that it becomes ready. If the
 * command does not wait, returns a warning instead. On a remote engine, the creation is still rejected unless the user
 * specifies the address to publish on.
 */
export function refuseUnreachableCreation(
  { name, mode, explicitSettings, wait }: UpRequest,
  settings: Settings,
  { endpoint, ownContainer }: ClientLocation,
): string[] {
  const reachability = reachabilityOf({ endpoint, ownContainer }, publishedEndpointOf(name, settings));
  if (reachability.kind !== 'none') return [];
  const isBindMissing = endpoint.remoteHost !== null && explicitSettings.bind === undefined;
  if (isBindMissing || wait)
    throw unreachableNewEnsembleError({ name, mode }, reachability, { endpoint, ownContainer });
  return [`The members of ensemble "${name}" ${describeUnreachable(reachability)}`];
}

/** Rejects a change to an existing ensemble that zkd cannot reach, if the change has to wait for its members. */
export function refuseUnreachableChange(
  { name, wait }: Pick<UpRequest, 'name' | 'wait'>,
  plan: Plan,
  location: ClientLocation,
): void {
  const reachability = reachabilityOf(location, publishedEndpointOf(name, plan.record.settings));
  const waitingKinds = ['await-quorum', 'roll-member', 'restart-member'];
  const mustProbe = wait || plan.operations.some(({ kind }) => waitingKinds.includes(kind));
  if (reachability.kind === 'none' && mustProbe) throw unreachableError(name, reachability);
}
