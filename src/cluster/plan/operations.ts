/** Defines the operations of a plan. Each is one engine action or a wait. Pure. */
import type { DesiredMember } from '../model/members.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import type { EnsembleRecord } from '../model/record.js';
import type { ObservedMember } from '../observe/observe.js';

/** One operation of a plan. `after` lists the keys of the operations that must finish first. */
export type Operation = { readonly key: string; readonly after: readonly string[] } & (
  | { readonly kind: 'create-network'; readonly name: string }
  | { readonly kind: 'remove-network'; readonly name: string; readonly id: string }
  | {
      readonly kind: 'create-member';
      readonly member: DesiredMember;
      readonly cause: string;
      /** Volumes that are removed first. */
      readonly discards?: readonly string[];
    }
  | {
      readonly kind: 'replace-member';
      readonly member: DesiredMember;
      readonly old: ObservedMember;
      readonly cause: string;
    }
  | { readonly kind: 'remove-orphan'; readonly container: string; readonly id: string }
  | { readonly kind: 'configure-member'; readonly member: DesiredMember }
  | { readonly kind: 'reconnect-member'; readonly member: DesiredMember; readonly network: string }
  | { readonly kind: 'start-member'; readonly member: DesiredMember; readonly cause: string }
  | {
      readonly kind: 'record-change';
      readonly record: EnsembleRecord;
      readonly subject: 'the new settings' | 'which members join and leave' | 'the new members';
    }
  /** Starts a member that is not in the server list yet, and waits until it has the data. */
  | { readonly kind: 'join-member'; readonly member: DesiredMember }
  | {
      readonly kind: 'change-servers';
      readonly action: 'add' | 'remove';
      readonly members: readonly DesiredMember[];
      /**
       * Whether to send the change even if the server list already matches it. This change may cancel the change of
       * another zkd process. Sending it raises the version of the list, so the servers reject that process's request.
       */
      readonly isOverriding: boolean;
    }
  /** Removes the container of a former member. Its data volumes stay. */
  | { readonly kind: 'retire-member'; readonly member: DesiredMember; readonly old: ObservedMember }
  | {
      readonly kind: 'roll-member';
      readonly member: DesiredMember;
      readonly old: ObservedMember;
      readonly changes: readonly string[];
      /** Whether the member's server has crashed with its current settings. */
      readonly hasCrashed: boolean;
      /**
       * Whether the member was healthy when the plan was made. If so, it is stopped only while all others are in sync,
       * and has to be in sync again before the next step.
       */
      readonly isHealthy: boolean;
      /** The voters that keep the quorum while a member of unknown health is stopped. They must be in sync first. */
      readonly quorum?: readonly number[];
      readonly position: string;
    }
  | {
      readonly kind: 'restart-member';
      readonly member: DesiredMember;
      readonly old: ObservedMember;
      readonly isHealthy: boolean;
      readonly quorum?: readonly number[];
      readonly position: string;
      /** Whether only the member's users are updated, while all its other files and settings stay. */
      readonly onlyUsers?: boolean;
    }
  /** Adds users to a running member. */
  | {
      readonly kind: 'reload-users';
      readonly member: DesiredMember;
      readonly changes: readonly string[];
      /** The content of the member's trust store when the plan was made. */
      readonly trustStore: string;
    }
  /** Updates the users of a member that is not running, without waiting for it. */
  | { readonly kind: 'withdraw-users'; readonly member: DesiredMember; readonly old: ObservedMember }
  | { readonly kind: 'unpause-member'; readonly member: DesiredMember }
  | {
      readonly kind: 'await-quorum';
      readonly members: readonly DesiredMember[];
      readonly before: readonly DesiredMember[];
    }
);

/** The operations, and the ensemble they result in. */
export interface OperationPlan {
  readonly record: EnsembleRecord;
  readonly members: readonly DesiredMember[];
  /** The network to connect to: the ensemble's own, or an external one that the user specified. */
  readonly network: string;
  readonly operations: readonly Operation[];
}

const formatMembers = (members: readonly DesiredMember[]): string => formatMemberIds(members.map(({ id }) => id));

/** Describes an operation. The text also identifies it in progress output. */
export function formatOperation(operation: Operation, bind: string): string {
  switch (operation.kind) {
    case 'create-network':
      return `create network ${operation.name}`;
    case 'remove-network':
      return `remove network ${operation.name} (a duplicate, ${operation.id.slice(0, 12)})`;
    case 'create-member': {
      const { id, role, container, port } = operation.member;
      const recreated = operation.discards
        ? `; log volume ${operation.discards.join(', ')} is also recreated, because its logs are useless without the old snapshots`
        : '';
      return `create member ${id} (${role}, ${container}, ${bind}:${port}): ${operation.cause}${recreated}`;
    }
    case 'replace-member': {
      const { id, role, container, port } = operation.member;
      return `replace member ${id} (${role}, ${container}, ${bind}:${port}): ${operation.cause}`;
    }
    case 'remove-orphan':
      return `remove leftover container ${operation.container}`;
    case 'configure-member':
      return `configure member ${operation.member.id}`;
    case 'reconnect-member':
      return `reconnect member ${operation.member.id} to network ${operation.network}`;
    case 'start-member':
      return `start member ${operation.member.id}: ${operation.cause}`;
    case 'record-change':
      return `save ${operation.subject} (revision ${operation.record.revision})`;
    case 'join-member':
      return `start member ${operation.member.id} and wait until it has the data`;
    case 'change-servers':
      return operation.action === 'add'
        ? `add ${formatMembers(operation.members)} to the configuration of all servers`
        : `remove ${formatMembers(operation.members)} from the configuration of all servers`;
    case 'retire-member':
      return `remove container ${operation.old.container.name}`;
    case 'roll-member':
      return `replace member ${operation.member.id} (${operation.position}): ${operation.changes.join(', ')}`;
    case 'restart-member':
      return `restart member ${operation.member.id} (${operation.position})`;
    case 'reload-users':
      return `update member ${operation.member.id} without a restart: ${operation.changes.join(', ')}`;
    case 'withdraw-users':
      return `update the users of member ${operation.member.id} (unavailable) for its next start`;
    case 'unpause-member':
      return `unpause member ${operation.member.id}`;
    case 'await-quorum':
      return `wait until members ${operation.members.map(({ id }) => id).join(', ')} are in sync, before member ${operation.before.map(({ id }) => id).join(', ')} is recreated without data`;
  }
}
