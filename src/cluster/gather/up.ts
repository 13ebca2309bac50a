/** Gathers the input for all stages of `up`, and calls their planners. Changes nothing of the ensemble. */
import { memberIds } from '../model/members.js';
import { noSuchEnsemble, type ObservedEnsemble } from '../observe/observe.js';
import { mayMove } from '../placement/one-engine.js';
import { withJmxWarning } from '../plan/jmx-warning.js';
import { withRotation } from '../plan/plan-rotation.js';
import { formatPlan, sizeWarnings } from '../plan/plan.js';
import type { UpPlan } from '../plan/stages.js';
import { withConversion, except, without, stagesAround } from '../plan/up-plan.js';
import type { UpRequest } from '../plan/up-request.js';
import { lostHosts } from '../topology/lost-hosts.js';
import { checkAliasConflicts } from './aliases.js';
import { checkDisputedSync } from './disputes.js';
import { makePlan } from './members.js';
import { prepareResize } from './resize.js';
import { checkRotation } from './rotation.js';
import type { UpContext } from './up-context.js';

export async function planUp(wanted: UpRequest, observed: ObservedEnsemble, context: UpContext): Promise<UpPlan> {
  const request = await checkRotation(wanted, observed, context);
  const planned = await planMembers(request, observed, context);
  return withJmxWarning(await withRotation(withConversion(planned, request), request, observed, context), observed);
}

async function planMembers(request: UpRequest, observed: ObservedEnsemble, context: UpContext): Promise<UpPlan> {
  const { record } = observed;
  if (request.replaceHost && !record) throw noSuchEnsemble(request.name);
  const away = lostHosts(observed).map(({ member }) => member.id);
  // Lost hosts are replaced one by one, so the others are not waited for.
  const skipped = request.replaceHost ? away : [];
  const plan = without(away, await makePlan(request, observed, context));
  await checkAliasConflicts(plan, observed, context);
  const resize = record && (await prepareResize(request, observed, plan.record, context));
  await checkDisputedSync(observed, [...plan.operations, ...(resize?.operations ?? [])], context);
  const isMovable = mayMove(observed) && typeof request.given.clientPort !== 'number';
  const awaited = request.wait ? except(skipped, memberIds(plan.record)) : undefined;
  const first = { kind: 'members', plan, awaited, isMovable } as const;
  if (!resize) return { stages: [first], lines: formatPlan(plan), warnings: plan.warnings };
  const { size } = resize.result.settings;
  return {
    stages: stagesAround({ ...resize, lost: [...resize.lost, ...skipped] }, first, request),
    lines: [plan, resize].flatMap(formatPlan),
    warnings: [...plan.warnings, ...(size === record.settings.size ? [] : sizeWarnings(size))],
  };
}
