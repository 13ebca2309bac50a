/** The script that connects its stdin and stdout to a port from inside a container or a pod. Pure. */
import { linesOf } from '../../../runtime/text/lines.js';
import { serverError } from './failures.js';
import RELAY_SCRIPT from './relay.sh';

/** The hosts that the relay tries for the container's own server: its loopback address, and its IP address. */
export const OWN_HOSTS: readonly string[] = ['127.0.0.1', ''];
/** After the end of a request, the relay and container runtimes forward the response for another 500 to 1000 ms. */
export const RELAY_CUTOFF_MS = 400;

const RELAY_MESSAGE = /^zkd-relay: (?:line \d+: )?(?:connect: )?(.*)$/;

export function relayCommand(port: number, hosts: readonly string[]): string[] {
  return ['bash', '-c', RELAY_SCRIPT, 'zkd-relay', String(port), ...hosts];
}

/** Returns the error that a direct connection would have had, if the relay has reported one. */
export function findRelayError(stderr: string): Error | undefined {
  const [message] = linesOf(stderr).flatMap((line) => RELAY_MESSAGE.exec(line)?.[1] ?? []);
  return message === undefined ? undefined : serverError(message);
}
