/** The interface to the system that runs servers which zkd does not manage. */
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { ServerAddress } from '../../zookeeper/index.js';
import type { AccessOptions } from './access-options.js';
import type { ServerAccess } from './server-access.js';
import type { Unavailable } from './unavailable.js';

/** Kubernetes, or the hosts that `--exec-via` reaches. The containers of the engine need no platform. */
export interface Platform {
  accessTo(server: ServerAddress, options?: AccessOptions): ServerAccess;
  /** Finds the pods that have these IP addresses now. Only Kubernetes has this method. */
  findClientPods?(addresses: readonly string[]): Promise<ClientPods | Unavailable>;
  /** Returns undefined unless all pods have claims that are much younger than their StatefulSet. */
  readReplacedClaims?(): Promise<ReplacedClaims | Unavailable | undefined>;
}

export interface ReplacedClaims {
  /** When the first of the new claims was created. */
  readonly sinceMs: number;
  readonly setCreatedAtMs: number;
  /** The command after which these claims are no longer reported. */
  readonly acceptCommand: Suggestion;
}

export interface ClientPods {
  /** The pods by their addresses. */
  readonly pods: ReadonlyMap<string, PodAtAddress>;
  /** Why an address without a pod may still belong to one. */
  readonly limitation: string | undefined;
}

export interface PodAtAddress {
  readonly namespace: string;
  readonly name: string;
  /** The host name that its processes see, without a domain. */
  readonly hostname: string;
  readonly startedAtMs: number;
}
