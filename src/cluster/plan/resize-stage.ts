/** Plans the stage of `up` in which members join and leave. */
import { findLeader } from '../../servers/health/index.js';
import type { EnsembleView } from '../health/view.js';
import type { DesiredMember } from '../model/members.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { refuseConflicts } from './plan-guards.js';
import { planResize, type ResizePlan, type ResizeRequest } from './resize-plan.js';
import type { UpRequest } from './up-request.js';
import { pluralize } from '../../runtime/text/plural.js';
import type { Consequence } from '../model/consequence.js';

export interface Resize extends ResizePlan {
  /** The consequences that the user has to confirm. */
  readonly questions: readonly Consequence[];
  /** Members that are replaced because their host is lost. They never become ready. */
  readonly lost: readonly number[];
}

/** Plans the operations and the questions. Throws `conflict` if the name of a new member is taken. */
export function buildResize(
  request: Omit<ResizeRequest, 'isStandalone'>,
  view: EnsembleView,
  replaceHost: UpRequest['replaceHost'],
): Resize {
  const { observed, record } = request;
  const isStandalone = view.members.some(({ health }) => health.status?.mode === 'standalone');
  const plan = planResize({ ...request, isStandalone });
  refuseConflicts(record.cluster, record, membersToCreate(plan), observed);
  // Using --replace-host counts as consent.
  return replaceHost
    ? { ...plan, questions: [], lost: plan.removed.map(({ id }) => id) }
    : { ...plan, questions: describeConsequences(plan), lost: [] };
}

const membersToCreate = ({ operations }: ResizePlan): DesiredMember[] =>
  operations.flatMap((operation) => (operation.kind === 'create-member' ? [operation.member] : []));

/** Returns the ids in the server list that the servers use, or undefined if no server reports it. */
export function findListedIds({ members }: EnsembleView): ReadonlySet<number> | undefined {
  const reporting = members.filter(({ health }) => health.servers !== null && health.status?.mode);
  const first = findLeader(reporting) ?? reporting[0];
  return first?.health.servers ? new Set(first.health.servers.keys()) : undefined;
}

export const RESTART_FOR_GROWTH: Consequence = {
  kind: 'restart-for-growth',
  text: 'an outage of a few seconds: its only voter restarts, so that new members can join',
};

function describeConsequences({ removed, restarted }: Pick<ResizePlan, 'removed' | 'restarted'>): Consequence[] {
  const ids = removed.map(({ id }) => id);
  return [...(ids.length > 0 ? [describeDeparture(ids)] : []), ...(restarted ? [RESTART_FOR_GROWTH] : [])];
}

const describeDeparture = (ids: readonly number[]): Consequence => ({
  kind: 'members-leave',
  subjects: ids,
  text: `that ${formatMemberIds(ids)} ${pluralize(ids.length, 'leaves', 'leave')} the ensemble`,
});
