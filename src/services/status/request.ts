/** What the caller provides for a status of the services. */
import type { ContainerSummary, Engine } from '../../engine/index.js';
import type { Advice } from '../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { ProcessCheck, SelectedRegistry } from '../registry/index.js';

/** Services that one command deploys, such as those of a compose project. */
export interface Deployment {
  readonly command: Advice;
  readonly startsAgent: boolean;
  /** Whether a container is expected in the registry, even if no agent has ever selected it. */
  readonly includes: (container: ContainerSummary) => boolean;
  /** Whether the command delivers this file of a service. */
  readonly delivers: (service: string, path: string) => boolean;
}

export interface OpenRegistry {
  /** The registries of one chroot share a session. */
  readonly session: ZooKeeperSession;
  readonly root: string;
  readonly identity: SelectedRegistry;
  /** The connection string for suggested commands, if the name of the ensemble does not select the chroot. */
  readonly connect?: string;
  /** The process of the user's detached agent on this machine, which may hang or have no session. */
  readonly detachedPid?: number;
  readonly deployment?: Deployment;
}

export interface StatusRequest {
  readonly engine: Engine;
  /** A labelled container that none of them has registered is expected in the first one that would select it. */
  readonly registries: readonly OpenRegistry[];
  /** Limits the status to some services, each given with its containers on this engine. */
  readonly selects?: (service: string, containers: readonly ContainerSummary[]) => boolean;
  /** Without this, a killed agent counts as running until its session expires. */
  readonly isRunning?: ProcessCheck;
  readonly signal?: AbortSignal;
}
