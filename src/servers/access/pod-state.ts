/** What Kubernetes knows about the pod of a server. Times are in Unix milliseconds. */
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { Unavailable } from './unavailable.js';

export interface PodState {
  /** Why the pod cannot run the server's container. A crash of that container is no obstacle. */
  readonly obstacle: PodObstacle | undefined;
  /** When the running container has started. */
  readonly startedAtMs: number | undefined;
  /** Since when the pod has been ready, or undefined if it is not. */
  readonly readySinceMs: number | undefined;
  readonly lastExit: ContainerExit | undefined;
  readonly probeFailures: readonly ProbeFailure[] | Unavailable;
  /** The maximum heap in the pod's specification, in the format of `-Xmx`. */
  readonly heap: string | undefined;
  readonly mounts: readonly PodMount[];
  /** The command with which the user can see the pod's status and events. */
  readonly describeCommand: Suggestion;
  /** The name of the server's container. */
  readonly container: string;
  /** Returns a command for the pod's context and namespace. */
  readonly suggestKubectl: (args: readonly string[]) => Suggestion;
}

export interface PodObstacle {
  readonly kind: 'missing' | 'terminating' | 'failed' | 'unscheduled' | 'image' | 'init' | 'blocked' | 'starting';
  /** The explanation of Kubernetes, if it has one. */
  readonly detail: string | undefined;
}

export interface ContainerExit {
  readonly code: number;
  readonly isOutOfMemory: boolean;
  readonly atMs: number;
  /** The explanation of the runtime, for example for a command that does not exist. */
  readonly detail: string | undefined;
}

export interface ProbeFailure {
  readonly probe: 'liveness' | 'readiness' | 'startup';
  /** What the probe has printed, if anything. */
  readonly detail: string | undefined;
  readonly count: number;
  readonly firstAtMs: number;
  readonly lastAtMs: number;
}

export interface PodMount {
  readonly path: string;
  /** Only a `persistent` volume outlives the pod. */
  readonly storage: 'persistent' | 'emptyDir' | 'ephemeral';
}
