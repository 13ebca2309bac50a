/** Plans the stage of `up` in which members join and leave. */
import { findLeader } from '../health/leader.js';
import type { EnsembleView } from '../health/view.js';
import type { WantedMember } from '../model/members.js';
import type { ResizePlan } from './resize-plan.js';

export interface Resize extends ResizePlan {
  /** What the user has to confirm. */
  readonly questions: readonly string[];
  /** Members that are replaced because their host is lost. They never become ready. */
  readonly lost: readonly number[];
}

export const membersToCreate = ({ operations }: ResizePlan): WantedMember[] =>
  operations.flatMap((operation) => (operation.kind === 'create-member' ? [operation.member] : []));

/** The ids in the configuration that the servers use; undefined if none tells. */
export function listedBy({ members }: EnsembleView): ReadonlySet<number> | undefined {
  const telling = members.filter(({ health }) => health.servers !== null && health.status?.mode);
  const first = findLeader(telling) ?? telling[0];
  return first?.health.servers ? new Set(first.health.servers.keys()) : undefined;
}

export function questionsOf({ removed, restarted }: Pick<ResizePlan, 'removed' | 'restarted'>): string[] {
  const ids = removed.map(({ id }) => id).join(', ');
  return [
    ...(removed.length > 0
      ? [`that member${removed.length > 1 ? 's' : ''} ${ids} leave${removed.length > 1 ? '' : 's'} it`]
      : []),
    ...(restarted ? ['an outage of a few seconds: its only voter restarts, so that others can join'] : []),
  ];
}
