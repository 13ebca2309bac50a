/**
 * Adds and removes members of a healthy ensemble, for `up`. The ensemble stays writable: new members get the data
 * before the others depend on them, and members leave the server list before they are stopped.
 */
import { isDeepStrictEqual } from 'node:util';
import { isUp, type Engine } from '../../../engine/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { rollBack, type Rollback } from '../../../runtime/rollback.js';
import { nothingCreated, type CreatedResources } from '../../apply/apply-context.js';
import { membershipOf, type MemberEntry, type DesiredMember } from '../../model/members.js';
import type { EnsembleRecord } from '../../model/record.js';
import { gatherEvidence } from '../../health/checks/evidence.js';
import type { MemberView } from '../../health/member-view.js';
import { evaluateReadiness } from '../../health/readiness.js';
import { isServing, PROBE_TIMEOUT_MS } from '../../../servers/health/index.js';
import { observe, type ObservedEnsemble } from '../../observe/observe.js';
import { viewMembers, type EnsembleView } from '../../health/view.js';
import { addressOf } from '../../observe/addresses.js';
import type { ResizePlan } from '../../plan/resize-plan.js';
import { suggestContinuation, type UpRequest } from '../../plan/up-request.js';
import { applyPlan } from '../../apply/apply.js';
import type { JoinWaits } from '../../apply/join-member.js';
import type { Outage } from '../../apply/roll.js';
import { createRollingSteps } from '../../apply/rolling-steps.js';
import { concurrentChangeError } from '../../apply/name-reservation.js';
import { isOutdated, refuseOutdated, saveRecord } from '../../apply/save-record.js';
import type { ServerListWaits } from '../../apply/server-list.js';
import { cleanUpAfterFailure, notReadyError } from '../../apply/up-failure.js';
import type { ActionContext } from '../../../action-context.js';
import { ignoreError, logIgnoredError } from '../../../runtime/ignore-error.js';
import { decideCleanUp } from '../../plan/clean-up.js';

/** Returns the record with a different list of members, so that all of them can be probed. */
const withMembers = (record: EnsembleRecord, members: readonly MemberEntry[]): EnsembleRecord => ({
  ...record,
  membership: { ...membershipOf(record), members },
});

interface ResizeRequest extends UpRequest {
  /** The record before the change. */
  readonly record: EnsembleRecord;
  readonly observed: ObservedEnsemble;
}

/** Applies the plan. After a failure, removes the new members that the others do not depend on yet. */
export async function resizeEnsemble(
  request: ResizeRequest,
  plan: ResizePlan,
  context: ActionContext,
): Promise<readonly Outage[]> {
  const { name, timeoutMs, record, observed } = request;
  const { engine, observer, signal } = context;
  const created = nothingCreated();
  const order = plan.restarted ? [plan.restarted.id] : [];
  const continuation = (): Suggestion[] => [suggestContinuation(request)];
  const rollingSteps = createRollingSteps(
    { name, timeoutMs, verb: 'restarted', order, continuation, isForced: false },
    context,
  );
  const resizeWaits = createResizeWaits(plan, request, context);
  try {
    await applyPlan({ engine, plan, observed, observer, signal, created, rollingSteps, resizeWaits });
    return rollingSteps.outages;
  } catch (error) {
    if (await isConflict(error, plan, engine)) throw await resolveConflict(error, { request, plan, created, engine });
    const cleanUp = decideCleanUp({ error, started: created.started, keepOnFailure: request.keepOnFailure });
    const failure = await cleanUpAfterFailure(error, request, {
      engine,
      cleanUp,
      created,
      observed,
      plan: { ...plan, isCreation: false },
    });
    const isStartedByThisRun = plan.record.revision > record.revision && !hasPendingMembers(record);
    // A change that is not rolled back is finished by the next `up`.
    if (!isStartedByThisRun || cleanUp !== 'remove') throw failure;
    throw await rollBack(failure, [cancelChangeRollback(record, plan, engine)]);
  }
}

/** Returns whether the resize failed because another zkd process is changing the ensemble. */
async function isConflict(error: unknown, plan: ResizePlan, engine: Engine): Promise<boolean> {
  if (hasReason(error, 'claimed')) return true;
  return isOutdated(engine, plan.record).catch(
    ignoreError('The original error is reported instead', { fallback: false }),
  );
}

/** Returns the rollback that cancels a resize. As long as the resize stays saved, any later `up` continues it. */
function cancelChangeRollback(record: EnsembleRecord, plan: ResizePlan, engine: Engine): Rollback {
  const { size, observers } = record.settings;
  const undo = cmd`zkd cluster up ${record.cluster} --size ${size} --observers ${observers}`;
  return {
    description: 'cancel the saved membership change, so the next "up" would continue it',
    suggestions: [advice`To cancel the change: ${undo}`],
    run: () => saveRecord(engine, { ...record, revision: plan.record.revision + 1 }),
  };
}

/**
 * Returns the error for a conflict with another zkd process. If that process makes the same change, the error makes
 * this process start over from the new state. Otherwise the later command wins, and this process removes the containers
 * that it created but did not start.
 */
async function resolveConflict(
  error: unknown,
  {
    request: { name, record },
    plan,
    created,
    engine,
  }: { request: ResizeRequest; plan: ResizePlan; created: CreatedResources; engine: Engine },
): Promise<unknown> {
  const latest = (await observe(engine, name)).record;
  const isAsPlanned = [record, plan.record, plan.result].some(({ membership }) =>
    isDeepStrictEqual(membership, latest?.membership),
  );
  if (!latest || isAsPlanned) return concurrentChangeError(name, error);
  const conflict = new ZkdError(
    'conflict',
    `Another zkd process has changed the members of ensemble "${name}" while this command was running`,
    {
      cause: error,
      suggestions: [cmd`zkd cluster status ${name}`],
      details: { cluster: name },
    },
  );
  return rollBack(
    conflict,
    created.containers.map((id) => removeUnstartedRollback(id, engine)),
  );
}

const removeUnstartedRollback = (id: string, engine: Engine): Rollback => ({
  description: `remove container ${id.slice(0, 12)}`,
  suggestions: [cmd`docker rm --volumes ${id.slice(0, 12)}`],
  async run() {
    try {
      await engine.removeContainer(id, { anonymousVolumes: true });
    } catch (error) {
      const container = await engine.findContainer(id);
      if (container && !isUp(container)) throw error;
      logIgnoredError('The other zkd process has started or removed the container', error);
    }
  },
});

const hasPendingMembers = (record: EnsembleRecord): boolean => {
  const { joining, leaving } = membershipOf(record);
  return joining.length + leaving.length > 0;
};

function createResizeWaits(
  plan: ResizePlan,
  { name, timeoutMs, observed }: ResizeRequest,
  { engine, probe, signal }: ActionContext,
): JoinWaits & ServerListWaits {
  const probeOptions = { probe, timeoutMs: PROBE_TIMEOUT_MS, signal };
  const view = async (additional: readonly DesiredMember[]): Promise<EnsembleView> => {
    const current = await observe(engine, name, { details: true });
    const record = withMembers(plan.record, [...plan.members, ...additional]);
    return viewMembers(engine, { ...current, record }, probeOptions);
  };
  return {
    timeoutMs,
    signal,
    refuseOutdated: () => refuseOutdated(engine, plan.record),
    view: async (additional): Promise<readonly MemberView[]> => (await view(additional)).members,
    async serves(member) {
      // The member's container may be new, so its address is derived from the record.
      const planned = {
        ...observed,
        members: new Map([...observed.members].filter(([id]) => id !== member.id)),
        record: plan.record,
      };
      return isServing(await addressOf(engine, planned, member), probeOptions);
    },
    async joinTimeoutError(member) {
      const ensemble = await gatherEvidence(engine, await view([member]));
      const readiness = evaluateReadiness(ensemble.members, { only: [member.id] });
      return notReadyError(name, timeoutMs, { ensemble, readiness, outcome: 'timeout' });
    },
  };
}
