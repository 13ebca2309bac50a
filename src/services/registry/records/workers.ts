/** A worker is an instance that takes no requests. Its record has neither an address nor a port. Pure. */
import { ZkdError } from '../../../errors.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import type { Registration } from './join-containers.js';

/** An instance that has an address and a port. */
export type AddressedRegistration = Registration & { readonly address: string; readonly port: number };

export const hasAddress = (registration: Registration): registration is AddressedRegistration =>
  registration.address !== null && registration.port !== null;

/** A record of another program without an address is invalid instead. */
export const isWorker = (registration: Registration): boolean =>
  registration.problem === null && !hasAddress(registration);

/** Whether the service has workers, and no instance with an address. */
export const hasOnlyWorkers = (registrations: readonly Registration[]): boolean =>
  registrations.some(isWorker) && !registrations.some(hasAddress);

export function noAddressError(service: string): ZkdError {
  return new ZkdError('refused', `Service "${service}" has no address to call, because its port is "none"`, {
    suggestions: [
      advice`If its program listens on a port, fill in PORT and run: ${cmd`zkd containers rollout ${service} --port PORT`}`,
    ],
    details: { service },
  });
}
