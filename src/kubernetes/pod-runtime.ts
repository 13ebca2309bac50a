/** Reads what Kubernetes knows about a server's pod. */
import { Unavailable, type ServerRuntime } from '../server-access/index.js';
import type { Kubectl } from './kubectl.js';
import type { ServerPod } from './workload.js';

export async function readPodRuntime(_kubectl: Kubectl, _pod: ServerPod): Promise<ServerRuntime | Unavailable> {
  return new Unavailable('applies only to containers');
}
