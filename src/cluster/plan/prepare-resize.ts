/** Collects the input for a change of the members: which the servers count on, and places for new ones. */
import { membershipOf, type MemberEntry, type WantedMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { findLeader } from '../health/leader.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { PROBE_TIMEOUT_MS, viewMembers, type EnsembleView } from '../health/view.js';
import { placementOf } from '../placement/placement-of.js';
import { refuseConflicts } from './plan-guards.js';
import { replaceMemberOn } from './replace-host.js';
import { changeMembership, planResize, type ResizePlan } from './resize-plan.js';
import type { UpContext, UpRequest } from './up-request.js';

export interface Resize extends ResizePlan {
  /** What the user has to confirm. */
  readonly questions: readonly string[];
  /** Members that are replaced because their host is lost. They never become ready. */
  readonly lost: readonly number[];
}

/** Plans the change; undefined if the ensemble has the members that it should have. */
export async function prepareResize(
  { given, replaceHost }: UpRequest,
  observed: ObservedEnsemble,
  record: EnsembleRecord,
  { engine, probe, signal, refusedPorts }: Pick<UpContext, 'engine' | 'probe' | 'signal' | 'refusedPorts'>,
): Promise<Resize | undefined> {
  const { members, leaving } = membershipOf(record);
  const replaced = replaceHost && (await replaceMemberOn(engine, record, replaceHost));
  if (!replaced && !changeMembership(record, given, new Set([...members, ...leaving].map(({ id }) => id))))
    return undefined;
  const view = await viewMembers(engine, { ...observed, record }, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  // One that leaves and has no container any more cannot be called back.
  const isLost = (id: number): boolean => !observed.members.has(id) && leaving.some((member) => member.id === id);
  const all = listedBy(view) ?? new Set([...members, ...leaving].map(({ id }) => id));
  const listed = new Set([...all].filter((id) => !isLost(id)));
  const next = replaced?.next ?? changeMembership(record, given, listed);
  if (!next) return undefined;
  // A container that was started once is started again, and keeps its port.
  const hasPort = ({ id }: MemberEntry): boolean =>
    (observed.members.get(id)?.container.state ?? 'created') !== 'created';
  const unpublished = next.joining.filter((member) => !hasPort(member)).map(({ id }) => id);
  const places =
    replaced?.places ??
    (unpublished.length > 0
      ? await placementOf(engine, record.settings).placeFurther(record, unpublished, refusedPorts)
      : { ports: {} });
  const isStandalone = view.members.some(({ health }) => health.status?.mode === 'standalone');
  const plan = planResize({ observed, record, next, places, listed, isStandalone });
  refuseConflicts(record.cluster, record, membersToCreate(plan), observed);
  // Naming the lost host is the consent.
  return replaceHost
    ? { ...plan, questions: [], lost: plan.removed.map(({ id }) => id) }
    : { ...plan, questions: questionsOf(plan), lost: [] };
}

const membersToCreate = ({ operations }: ResizePlan): WantedMember[] =>
  operations.flatMap((operation) => (operation.kind === 'create-member' ? [operation.member] : []));

/** The ids in the configuration that the servers use; undefined if none tells. */
function listedBy({ members }: EnsembleView): ReadonlySet<number> | undefined {
  const telling = members.filter(({ health }) => health.servers !== null && health.status?.mode);
  const first = findLeader(telling) ?? telling[0];
  return first?.health.servers ? new Set(first.health.servers.keys()) : undefined;
}

function questionsOf({ removed, restarted }: Pick<ResizePlan, 'removed' | 'restarted'>): string[] {
  const ids = removed.map(({ id }) => id).join(', ');
  return [
    ...(removed.length > 0
      ? [`that member${removed.length > 1 ? 's' : ''} ${ids} leave${removed.length > 1 ? '' : 's'} it`]
      : []),
    ...(restarted ? ['an outage of a few seconds: its only voter restarts, so that others can join'] : []),
  ];
}
