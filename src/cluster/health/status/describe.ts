/** Creates the `Cluster` and `Member` documents that commands print, from the observed state. Pure. */
import type { EngineEndpoint } from '../../../engine/index.js';
import { formatHex, type Role } from '../../../zookeeper/index.js';
import { effectiveEpoch, lagBehind, type MemberHealth } from '../../observe/servers/probe-member.js';
import { containerName } from '../../model/names.js';
import type { ObservedEnsemble, ObservedMember } from '../../observe/observe.js';
import type { EnsembleRecord } from '../../model/record.js';
import { findLeader } from '../leader.js';
import type { MemberView } from '../member-view.js';
import { evaluateReadiness, type MemberCause, type MemberEvaluation } from '../readiness.js';
import type { ClientLocation } from '../../topology/client-location.js';
import { securityOf, type SecurityState } from './security.js';
import type { EnsembleView } from '../view.js';
import {
  recordInUse,
  recordOfMember,
  externalAddress,
  internalAddress,
  describeAddresses,
  type ClusterAddresses,
} from '../../observe/addresses.js';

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

export interface Cluster extends ClusterAddresses {
  readonly security: SecurityState | null;
  readonly leader: number | null;
  readonly epoch: number | null;
  readonly members: readonly Member[];
}

interface DescribeContext extends ClientLocation {
  readonly record: EnsembleRecord;
}

/** Returns the state to show for a member. A server may still respond after the swarm managers have lost its host. */
function stateOf(observed: ObservedMember | undefined, health: MemberHealth | undefined): string {
  if (!observed) return 'gone';
  const { state, swarmError } = observed.container;
  const isResponding = health !== undefined && health.probeFailure === null;
  return state === 'running' && swarmError !== undefined && !isResponding ? 'unavailable' : state;
}

function describeMember(
  id: number,
  role: Role,
  observed: ObservedMember | undefined,
  { record, ...location }: DescribeContext,
  health: MemberHealth | undefined,
  leader: MemberHealth | undefined,
  error: string | null,
  evaluation?: MemberEvaluation,
): Member {
  const memberRecord = recordOfMember(record, observed);
  return {
    id,
    container: containerName(record.cluster, id),
    containerId: observed?.container.id ?? null,
    role,
    state: stateOf(observed, health),
    restarts: observed?.details?.restarts ?? 0,
    address: externalAddress(location, memberRecord, id),
    internalAddress: internalAddress(memberRecord, id),
    ...describeServer(health, leader, evaluation),
    error,
  };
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

/** Describes the members' containers, for `ps`. Includes containers of members that are not in the record. */
export function describeContainers(observed: ObservedEnsemble, endpoint: EngineEndpoint): Member[] {
  const { ownContainer } = observed;
  const record = recordInUse(observed);
  if (!record) return [];
  return [...observed.members.values()].map((member) =>
    describeMember(member.id, member.role, member, { record, endpoint, ownContainer }, undefined, undefined, null),
  );
}

/** Describes the whole ensemble. `causes` become the members' `error`. */
export function describeCluster(
  { observed, members }: EnsembleView,
  endpoint: EngineEndpoint,
  causes: readonly MemberCause[],
): Cluster {
  const record = recordInUse(observed);
  if (!record) throw new TypeError(`Ensemble "${observed.name}" has no record to describe`);
  const leader = findLeader(members);
  const { evaluations } = evaluateReadiness(members);
  const describe = ({ id, health, observed: observedMember }: MemberView): Member =>
    describeMember(
      id,
      health.role,
      observedMember,
      { record, endpoint, ownContainer: observed.ownContainer },
      health,
      leader?.health,
      causes.find(({ member }) => member === id)?.cause ?? null,
      evaluations.find((evaluation) => evaluation.id === id),
    );
  return {
    ...describeAddresses(observed, endpoint),
    security: securityOf({ observed, members }),
    leader: leader?.id ?? null,
    epoch: leader?.health.epoch ?? null,
    members: members.map(describe),
  };
}
