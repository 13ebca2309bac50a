/** The interface to the system that runs servers which zkd does not manage. */
import type { ServerAddress } from '../zookeeper/index.js';
import type { ServerAccess } from './server-access.js';
import type { Unavailable } from './unavailable.js';

/** Kubernetes, or the hosts that `--exec-via` reaches. The containers of the engine need no platform. */
export interface Platform {
  accessTo(server: ServerAddress): ServerAccess;
  /** Returns the pod of each of these IP addresses that has one. Only Kubernetes has this method. */
  findClientPods?(addresses: readonly string[]): Promise<ReadonlyMap<string, ClientPod> | Unavailable>;
}

export interface ClientPod {
  readonly namespace: string;
  readonly name: string;
}
