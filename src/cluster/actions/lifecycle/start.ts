/**
 * `start`: checks that existing containers can start safely, starts them with `applyPlan`, and waits for the members.
 */
import { applyPlan, concurrentRemovalError } from '../../apply/apply.js';
import { actOnMembers, type ActionResult } from '../member-actions.js';
import { recordProgress } from '../files/record-progress.js';
import type { DesiredMember } from '../../model/members.js';
import { quorumOf } from '../../../servers/health/index.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from '../../observe/observe.js';
import { refuseUnfinishedRestore } from '../../plan/plan-guards.js';
import { planStart, type StartPlan } from '../../plan/start-plan.js';
import { refuseEmptiedMembers } from '../../apply/unusable-data.js';
import { createStartGate } from '../../apply/start-gate.js';
import { notReadyError } from '../../apply/up-failure.js';
import { membersOf } from '../../observe/addresses.js';
import type { ActionContext } from '../../../action-context.js';
import { checkDisputedSync } from '../../gather/disputes.js';
import { refuseLossyStart } from '../../gather/start-loss.js';
import { pluralize } from '../../../runtime/text/plural.js';
import { awaitMembers } from '../up/up-waits.js';

export interface StartRequest {
  readonly name: string;
  /** The members to start. An empty list selects all members. */
  readonly members: readonly number[];
  readonly wait: boolean;
  readonly timeoutMs: number;
}

/**
 * Starts the ensemble or some of its members. Safe to repeat. Waits until the ensemble is ready, or until the selected
 * members are in sync. A timeout has exit code 7 and lists a cause for each member; started members keep running. If
 * too few members are running for a quorum, warns and does not wait. A partial failure has exit code 9.
 */
export async function startMembers(request: StartRequest, context: ActionContext): Promise<ActionResult> {
  const startedAt = performance.now();
  const { engine, observer, signal } = context;
  const { name } = request;
  const observed = await observe(engine, name, { readsVolumes: true });
  const { plan, chosen } = await checkStart(observed, request.members, context);
  await refuseLossyStart(observed, plan.operations, context);
  const startGate = createStartGate(observed, plan, request.timeoutMs, context);
  const tasks = chosen.map(({ id, container }) => {
    const operations = plan.operations.filter((operation) => 'member' in operation && operation.member.id === id);
    // Use a separate plan for each member, so that a failure does not stop the others.
    const act = (): Promise<void> =>
      applyPlan({ engine, plan: { ...plan, operations }, observed, observer, signal, startGate });
    return { id, container, act: operations.length > 0 ? act : undefined };
  });
  const result = await actOnMembers(tasks, { cluster: name, action: 'started', signal, startedAt });
  if (request.wait) await awaitStarted(request, observed, context);
  return { ...result, tookMs: Math.round(performance.now() - startedAt) };
}

/** Plans the start without changing anything. Rejects if the selected members (all by default) cannot be started. */
export async function checkStart(
  observed: ObservedEnsemble,
  members: readonly number[],
  context: ActionContext,
): Promise<StartPlan> {
  if (!observed.record) throw noSuchEnsemble(observed.name);
  refuseUnfinishedRestore(observed);
  const planned = planStart(observed, observed.record, members);
  if (planned.plan.operations.length > 0) await refuseEmptiedMembers(observed, context);
  await checkDisputedSync(observed, planned.plan.operations, context);
  return planned;
}

/** Waits for the started members, provided that enough members are running to form a quorum. */
export async function awaitStarted(
  request: Pick<StartRequest, 'name' | 'members' | 'timeoutMs'>,
  before: ObservedEnsemble,
  context: ActionContext,
): Promise<void> {
  const { observer } = context;
  const { name, timeoutMs } = request;
  const only = [...new Set(request.members)];
  const voters = membersOf(before).filter(({ role }) => role === 'participant');
  const willRun = ({ id }: DesiredMember): boolean => {
    const existing = before.members.get(id);
    return only.length === 0 || only.includes(id) || existing?.container.state === 'running';
  };
  const running = voters.filter(willRun).length;
  if (running < quorumOf(voters.length)) {
    observer.warn(
      `${running} of ${voters.length} voting members are running and a quorum needs ${quorumOf(voters.length)}, so zkd does not wait for a quorum`,
    );
    return;
  }
  const result = await awaitMembers(request, context, {
    stepName: describeWait(only),
    ...(only.length > 0 && { only }),
  });
  if (result.outcome === 'gone') throw concurrentRemovalError(name);
  if (result.outcome !== 'ready') throw notReadyError(name, timeoutMs, result);
  await recordProgress(result.ensemble, context);
}

function describeWait(only: readonly number[]): string {
  if (only.length === 0) return 'wait until the ensemble is ready';
  return `wait until ${formatMemberIds(only)} ${pluralize(only.length, 'is', 'are')} in sync`;
}
