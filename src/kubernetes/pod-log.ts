/** Reads the log of a server's container in a pod. */
import { linesOf } from '../runtime/text/lines.js';
import type { LogOptions, ServerLog, Unavailable } from '../server-access/index.js';
import type { Kubectl } from './kubectl.js';
import { toUnavailable } from './unavailable.js';
import type { ServerPod } from './workload.js';

export async function readPodLog(
  kubectl: Kubectl,
  { name, container }: ServerPod,
  { tail = -1, signal }: LogOptions,
): Promise<ServerLog | Unavailable> {
  try {
    const text = await kubectl.read(['logs', name, `--container=${container}`, `--tail=${tail}`], signal);
    return { lines: linesOf(text).map((line) => ({ line })), readClock: async () => Date.now() };
  } catch (error) {
    return toUnavailable(error);
  }
}
