/** The status of the services, which is also a part of the JSON document of `cluster status --services`. */
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { BalancerSummary } from '../balancer/index.js';
import type { AgentPresence } from '../registry/index.js';
import type { ReplicaState } from '../serving/index.js';

export interface RegistryLocation {
  readonly root: string;
  readonly chroot: string | null;
}

export interface ReplicaStatus {
  /** The name of the container, or else the id of a record that has none. */
  readonly name: string;
  readonly image: string | null;
  /** Another zkd command is at work on a `restarting` replica. The record of a `disabled` one keeps requests away. */
  readonly condition: ReplicaState['kind'] | 'paused' | 'drained' | 'restarting' | 'disabled';
  /** Null unless it is a container of this engine that has exited. */
  readonly exitCode: number | null;
  readonly registered: boolean;
  /** Why it is not ready, or has no record. */
  readonly cause: string | null;
}

export type BalancerStatus = Pick<BalancerSummary, 'name' | 'state' | 'publish' | 'up' | 'total'>;

export interface ServiceStatus extends RegistryLocation {
  readonly name: string;
  /** The numbers of replicas that are ready, and that have a record. */
  readonly ready: number;
  readonly registered: number;
  readonly images: readonly string[];
  /** The state of the replicas' delivered files; null if they have none. */
  readonly config: 'current' | 'outdated' | 'unknown' | null;
  readonly replicas: readonly ReplicaStatus[];
  readonly balancers: readonly BalancerStatus[];
}

export interface AgentStatus extends RegistryLocation {
  readonly state: AgentPresence['state'];
  /** Whether a running replica or balancer depends on an agent. */
  readonly needed: boolean;
}

export interface ServiceProblem<Text = Suggestion> {
  /** `unknown` means that something could not be checked. */
  readonly kind: 'agent' | 'replica' | 'service' | 'config' | 'balancer' | 'unknown';
  /** Null if the problem is not that of one service. */
  readonly service: string | null;
  readonly message: string;
  /** Null if the problem ends with another one, such as that of the members. */
  readonly fix: Text | null;
}

export interface ServicesStatus<Text = Suggestion> {
  /** Sorted by name. Null if ZooKeeper could not be read. */
  readonly services: readonly ServiceStatus[] | null;
  /** One entry for each registry that has services. Null if ZooKeeper could not be read. */
  readonly agents: readonly AgentStatus[] | null;
  /** The services are healthy if this is empty. */
  readonly problems: readonly ServiceProblem<Text>[];
}
