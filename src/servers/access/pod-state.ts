/** What Kubernetes knows about the pod of a server. Times are in Unix milliseconds. */
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { Unavailable } from './unavailable.js';

export interface PodState {
  /** Why the pod cannot run the server's container. A crash of that container is no obstacle. */
  readonly obstacle: PodObstacle | undefined;
  /** Undefined if the pod does not exist. */
  readonly placement?: PodPlacement;
  /** How a pod that is not ready gets the current template, if it has an earlier one. */
  readonly replacement: readonly Suggestion[];
  /** How to get the earlier template back, if the pod has a changed one with which no pod is ready. */
  readonly rollback: Suggestion | undefined;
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
  /** Returns the commands that run code for `sh` on the server's volumes, and then restart the server. */
  readonly suggestRepair: (script: string) => Suggestion[];
}

/** What ties a pod to its node. */
export interface PodPlacement {
  readonly name: string;
  readonly isScheduled: boolean;
  /** Whether zkd has read that the node of the pod, or that of its volume, is unreachable or deleted. */
  readonly isLossConfirmed: boolean;
  /** The claims that only this pod uses. */
  readonly claims: readonly string[];
  readonly suggestKubectl: (args: readonly string[]) => Suggestion;
}

export interface PodObstacle {
  /** A pod is `excluded` if it is missing because the ordinals of its StatefulSet have been moved. */
  readonly kind:
    | 'missing'
    | 'excluded'
    | 'held-back'
    | 'lost-node'
    | 'terminating'
    | 'failed'
    | 'unscheduled'
    | 'image'
    | 'init'
    | 'blocked'
    | 'starting';
  /** A text such as "its pod cannot get its image", with the explanation of Kubernetes if it has one. */
  readonly cause: string;
  readonly fixes: readonly Suggestion[];
  /** The pod that has to be ready before Kubernetes creates one that is `held-back`. */
  readonly waitsFor?: string;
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
  readonly volume: string;
  readonly path: string;
  /** Only a `persistent` volume outlives the pod. */
  readonly storage: 'persistent' | 'emptyDir' | 'ephemeral';
}
