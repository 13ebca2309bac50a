/** Defines the status document of any ensemble, and the fields that come from the servers' responses. Pure. */
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { formatHex, type Role, type ServerList } from '../../zookeeper/index.js';
import type { MemberCause, MemberEvaluation } from './evaluate.js';
import { effectiveEpoch, lagBehind, type MemberHealth } from './probes/probe-member.js';
import type { CauseKind } from './problems/problem.js';
import type { ServerView } from './server-view.js';

export interface Member {
  readonly id: number;
  /** The container's name. For external servers it is empty, like `image` and `network`, and `restarts` is -1. */
  readonly container: string;
  readonly containerId: string | null;
  readonly role: Role;
  /**
   * The state that the engine reports. It is `gone` if there is no container, and `unavailable` if the container should
   * be running on a swarm host, but does not appear to be.
   */
  readonly state: string;
  readonly restarts: number;
  readonly mode: string | null;
  readonly version: string | null;
  readonly zxid: string | null;
  readonly epoch: number | null;
  /** The number of transactions behind the leader. Null if the epochs differ or there is no leader. */
  readonly lag: number | null;
  readonly address: string;
  readonly internalAddress: string;
  /** The AdminServer that `--admin-port` publishes. */
  readonly adminUrl: string | null;
  readonly connections: number | null;
  readonly latencyMs: { readonly min: number; readonly avg: number; readonly max: number } | null;
  readonly outstanding: number | null;
  /** `serves`, `inSync` and `sameData` are null if zkd has not checked them, or cannot know. */
  readonly serves: boolean | null;
  readonly inSync: boolean | null;
  readonly sameData: boolean | null;
  readonly error: string | null;
  /**
   * Set if the address is a load balancer rather than a member. In that case, `id` is only used to find the balancer's
   * entry in the list of causes.
   */
  readonly isBalancer?: true;
}

/** The fields of the `Cluster` document that do not depend on the servers' state. */
export interface ClusterAddresses {
  readonly name: string;
  readonly size: number;
  readonly image: string;
  readonly network: string;
  readonly connect: string;
  readonly internalConnect: string;
}

/** `converting` means that the ensemble accepts TLS or is about to, but a member still accepts plain connections. */
export type SecurityState = 'plain' | 'converting' | 'secure';

export interface Cluster extends ClusterAddresses {
  readonly security: SecurityState | null;
  readonly leader: number | null;
  readonly epoch: number | null;
  readonly members: readonly Member[];
}

/** The status of any ensemble. `Text` is `string` once the suggestions are rendered. */
export interface HealthStatus<Text = Suggestion> {
  readonly cluster: Cluster;
  readonly healthy: boolean;
  readonly causes: readonly MemberCause[];
  /** The commands that fix the causes. */
  readonly suggestions: readonly Text[];
  /** Problems that are not the fault of a member, and notes on what was not checked. */
  readonly warnings?: readonly Text[];
}

/** A status, together with the facts that it is based on. */
export interface HealthCheck {
  readonly status: HealthStatus;
  /** The kind of each member's cause, by id, for the causes that have one. */
  readonly causeKinds: ReadonlyMap<number, CauseKind>;
  /** The members that external servers are configured with, including their groups and weights, if that is known. */
  readonly membership?: ServerList;
  readonly view: { readonly members: readonly ServerView[] };
}

/** Returns the fields that come from a server's responses and from its evaluation. */
export function describeServer(
  health: MemberHealth | undefined,
  leader: MemberHealth | undefined,
  evaluation: MemberEvaluation | undefined,
) {
  const status = health?.status ?? null;
  const zxid = status?.zxid ?? null;
  return {
    mode: status?.mode ?? null,
    version: status?.version ?? null,
    zxid: zxid === null ? null : formatHex(zxid),
    epoch: health ? effectiveEpoch(leader, health) : null,
    lag: health ? lagBehind(leader, health) : null,
    // Do not count the connection of zkd's own query.
    connections: status?.connections ? status.connections - 1 : (status?.connections ?? null),
    latencyMs: status?.latencyMs ?? null,
    outstanding: status?.outstanding ?? null,
    serves: evaluation?.serves ?? null,
    inSync: evaluation?.inSync ?? null,
    sameData: evaluation?.sameData ?? null,
  };
}
