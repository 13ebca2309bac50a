/** Faults that are caused on purpose, and the labels of the side containers that keep a cut in force. Pure. */
import type { Labels } from '../../engine/index.js';
import { formatMemberIds } from './members.js';
import { LABEL, SCHEMA } from './names.js';

export const MEMBER_FAULTS = ['pause', 'isolate', 'kill'] as const;
export type MemberFault = (typeof MEMBER_FAULTS)[number];
export const FAULT_ROLES = ['follower', 'leader', 'majority'] as const;
export type FaultTarget = (typeof FAULT_ROLES)[number] | number;

/** A fault of the network. */
export interface Partition {
  readonly kind: 'isolate' | 'expire';
  /** As the user has given it. */
  readonly target: string;
  /** The isolated members, or those that do not answer the clients. */
  readonly members: readonly number[];
  /** When its timer ends it; ISO-8601. */
  readonly until: string;
}

export const partitionLabels = (cluster: string, partition: Partition): Labels => ({
  [LABEL.schema]: SCHEMA,
  [LABEL.cluster]: cluster,
  [LABEL.partition]: JSON.stringify(partition),
});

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
