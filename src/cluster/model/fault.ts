/** Defines injected faults, and the labels of the sidecar containers that maintain a network partition. Pure. */
import type { Labels } from '../../engine/index.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { LABEL, SCHEMA } from './names.js';

export const MEMBER_FAULTS = ['pause', 'isolate', 'kill'] as const;
export type MemberFault = (typeof MEMBER_FAULTS)[number];
export const FAULT_ROLES = ['follower', 'leader', 'majority'] as const;
export type FaultTarget = (typeof FAULT_ROLES)[number] | number;

/** An injected network fault. */
export interface Partition {
  readonly kind: 'isolate' | 'expire';
  /** The target as the user specified it. */
  readonly target: string;
  /** The members that are isolated, or cut off from their clients. */
  readonly members: readonly number[];
  /** The time at which the fault ends automatically, in ISO 8601 format. */
  readonly until: string;
}

export const partitionLabels = (cluster: string, partition: Partition): Labels => ({
  [LABEL.schema]: SCHEMA,
  [LABEL.cluster]: cluster,
  [LABEL.partition]: JSON.stringify(partition),
});

/** Reads a partition from the labels of a sidecar container. Returns undefined if they contain no valid one. */
export function readPartition(labels: Labels): Partition | undefined {
  try {
    const partition = JSON.parse(labels[LABEL.partition] ?? '') as Partition;
    return partition.members.every(Number.isInteger) ? partition : undefined;
  } catch {
    return undefined;
  }
}

export const describePartition = ({ kind, members }: Partition): string =>
  kind === 'isolate' ? `fault "isolate" of ${formatMemberIds(members)}` : 'fault "expire"';
