/** Observes, plans and confirms one round of `up`. Nothing here changes the ensemble. */
import { isDeepStrictEqual } from 'node:util';
import type { ActionContext } from '../../../action-context.js';
import { ZkdError } from '../../../errors.js';
import { PROBE_TIMEOUT_MS } from '../../../servers/health/index.js';
import { confirmChange } from '../../../runtime/change.js';
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { concurrentRemovalError } from '../../apply/apply.js';
import { concurrentChangeError } from '../../apply/name-reservation.js';
import { rejectOtherRecovery } from '../../apply/process-lock.js';
import { gatherPreparation } from '../../gather/preparation.js';
import { recoverRecord } from '../../gather/recover-record.js';
import { prepareResize } from '../../gather/resize.js';
import type { UpContext } from '../../gather/up-context.js';
import { gatherStages } from '../../gather/stages.js';
import { refuseLossyStart } from '../../gather/start-loss.js';
import { correctMembership } from '../../health/correct-membership.js';
import type { Consequence } from '../../model/consequence.js';
import { observe, type ObservedEnsemble } from '../../observe/observe.js';
import { refuseUnfinishedRestore } from '../../plan/plan-guards.js';
import { formatPlan } from '../../plan/plan.js';
import { choicesOf, formatPreparation, stateAfter, type Preparation } from '../../plan/preparation.js';
import { refuseUnreachableChange } from '../../plan/reachability-guards.js';
import { listRecoveryWarnings } from '../../plan/recovery-applications.js';
import { previewRecovery } from '../../plan/recovery-loss.js';
import type { Stage, UpPlan } from '../../plan/stages.js';
import { mayStopMembers, refuseUnsavedRoll } from '../../plan/unsaved-guards.js';
import type { UpRequest } from '../../plan/up-request.js';
import {
  buildMemberQuestions,
  buildResizeQuestions,
  changeOptionsOf,
  warnInDryRun,
  type ChangeQuestion,
  formatMeaning,
} from '../questions.js';
import type { ConfirmedRound, NextRound, Round, UpOutcome, UpRun } from './up-run.js';
import { waitUntilIdle } from '../wait-until-idle.js';
import { USE_LONGER_TIMEOUT } from '../../apply/up-failure.js';
import { effectiveSettings } from '../inspect.js';

export async function observeRound(
  { scope, request }: NextRound,
  run: UpRun,
  context: ActionContext,
): Promise<ObservedEnsemble> {
  if (scope === 'resize')
    return withListedMembers(await observe(context.engine, request.name, { details: true }), context);
  const waitsUntilIdle = scope === 'all' && !request.dryRun && !run.data;
  return observeEnsemble(request, run, context, { waitsUntilIdle });
}

async function observeEnsemble(
  request: UpRequest,
  { data }: UpRun,
  context: ActionContext,
  { waitsUntilIdle = false } = {},
): Promise<ObservedEnsemble> {
  const { name, timeoutMs, explicitSettings, mode } = request;
  const { engine, observer, signal } = context;
  const options = {
    networkName: explicitSettings.network ?? undefined,
    readsVolumes: mode === 'up',
    details: request.acceptDataLoss && !data,
  };
  const observeOnce = (): Promise<ObservedEnsemble> => observe(engine, name, options);
  const found = waitsUntilIdle
    ? await waitUntilIdle(observeOnce, { name, timeoutMs, observer, signal })
    : await observeOnce();
  await rejectOtherRecovery(engine, found);
  if (!data) refuseUnfinishedRestore(found);
  return withListedMembers(await recoverRecord(found, request, context, observeOnce), context);
}

/** Corrects the membership to match what the servers report. */
const withListedMembers = (
  observed: ObservedEnsemble,
  { engine, probe, signal }: ActionContext,
): Promise<ObservedEnsemble> => correctMembership(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });

/** Plans the stages in the scope of the round. Those after a preparation are planned for its expected result. */
export async function planRound(
  next: NextRound,
  observed: ObservedEnsemble,
  run: UpRun,
  context: UpContext,
): Promise<Round> {
  const { scope, request } = next;
  if (next.scope === 'resize') return planResizeAgain(next.previous, observed, run, context);
  const base = { scope, request, observed, restore: observed.restore };
  if (scope === 'after-preparation')
    return { ...base, ...(await planAfterPreparation(request, observed, run, context)) };
  const { preparation, plan } = await planWithPreparation(request, observed, run, context);
  refuseUnsavedRoll(request.name, preparation, plan);
  const first: Stage = { kind: 'prepare', preparation, record: plan.stages[0].plan.record };
  return { ...base, stages: [first, ...plan.stages], lines: plan.lines };
}

const isRepair = ({ acceptDataLoss, rebuild = [], caller }: UpRequest, { data }: UpRun): boolean =>
  acceptDataLoss || rebuild.length > 0 || caller?.isRecovering === true || data !== undefined;

/**
 * Plans the preparation and the stages after it. Only an empty plan may rest on a skipped check of the files. Before a
 * member stops, the checksums are verified too, so that the preparation saves what is only in memory.
 */
async function planWithPreparation(
  request: UpRequest,
  observed: ObservedEnsemble,
  run: UpRun,
  context: UpContext,
): Promise<{ readonly preparation: Preparation; readonly plan: UpPlan }> {
  const planAfter = (preparation: Preparation): Promise<UpPlan> =>
    planAfterPreparation(request, stateAfter(preparation, observed), run, context);
  const mayBeIdle = !request.acceptDataLoss && !request.rebuild?.length;
  const first = await gatherPreparation(request, observed, context, { mayBeIdle });
  const plan = await planAfter(first);
  const isIdle = formatPreparation(first).length + plan.lines.length === 0;
  const verifiesAll = observed.record !== undefined && mayStopMembers(plan) && !isRepair(request, run);
  if (isIdle || !(verifiesAll || first.running?.isSkipped)) return { preparation: first, plan };
  const checked = await gatherPreparation(request, observed, context, { verifiesAll });
  const isSame = isDeepStrictEqual(choicesOf(checked), choicesOf(first));
  return { preparation: checked, plan: isSame ? plan : await planAfter(checked) };
}

/** Plans the stages after the preparation, and prints the warnings. Rejects a change that zkd could not verify. */
async function planAfterPreparation(
  request: UpRequest,
  observed: ObservedEnsemble,
  run: UpRun,
  context: UpContext,
): Promise<UpPlan> {
  const plan = await gatherStages(request, observed, context, run);
  for (const warning of plan.warnings) context.observer.warn(warning);
  const [first] = plan.stages;
  const location = { endpoint: context.engine.endpoint, ownContainer: observed.ownContainer };
  if (observed.record)
    refuseUnreachableChange({ name: request.name, wait: first.awaited !== undefined }, first.plan, location);
  return plan;
}

/** Plans the resize of the previous round for the current state, and keeps the stages after it. */
async function planResizeAgain(
  previous: Round,
  observed: ObservedEnsemble,
  run: UpRun,
  context: ActionContext,
): Promise<Round> {
  const { request, stages } = previous;
  if (!observed.record) throw concurrentRemovalError(request.name);
  const plan = await prepareResize(request, observed, observed.record, context, run);
  const later = stages.slice(stages.findIndex(({ kind }) => kind === 'resize') + 1);
  const round: Round = { ...previous, scope: 'resize', observed, stages: later, lines: [] };
  return plan ? { ...round, stages: [{ kind: 'resize', plan }, ...later], lines: formatPlan(plan) } : round;
}

const preparationOf = ({ stages }: Round): Preparation | undefined =>
  stages.find((stage) => stage.kind === 'prepare')?.preparation;

function stepsOf(round: Round): string[] {
  const preparation = preparationOf(round);
  return [...(preparation ? formatPreparation(preparation) : []), ...round.lines];
}

const consequencesOf = ({ stages }: Round): Consequence[] =>
  stages.flatMap((stage) => ('plan' in stage ? stage.plan.questions : []));

function warningsOf(round: Round): Suggestion[] {
  const recovery = preparationOf(round)?.recovery;
  return recovery ? listRecoveryWarnings(recovery.planned.stock) : [];
}

/** Returns the result of a dry run, and prints what a real run would ask about. */
export function previewRound(round: Round, run: UpRun, { observer }: ActionContext): UpOutcome {
  const recovery = preparationOf(round)?.recovery;
  if (recovery) observer.warn(previewRecovery(round.request.name, recovery.planned));
  for (const warning of warningsOf(round)) observer.warn(warning);
  warnInDryRun(round.request, consequencesOf(round), observer);
  run.report(stepsOf(round));
  const creation = round.stages.find((stage) => stage.kind === 'members');
  if (round.observed.record || !creation) return run.outcome;
  return { ...run.outcome, settings: effectiveSettings(creation.plan.record) };
}

/** Asks about the consequences that the user has not confirmed in an earlier round. */
export async function confirmRound(round: Round, run: UpRun, context: UpContext): Promise<ConfirmedRound> {
  const { request, observed } = round;
  const questions = questionsOf(round, run);
  if (request.caller?.announcesConsequences) {
    refuseUnverifiedQuorum(round);
    for (const { meaning } of questions) context.observer.warn(meaning);
  }
  const plan = { steps: stepsOf(round), warnings: warningsOf(round), questions };
  await confirmChange(plan, changeOptionsOf(request, context));
  const mayBeStale = round.scope === 'all' && questions.length > 0 && !request.yes;
  const current = mayBeStale ? await observeAfterPrompt(round, run, context) : observed;
  await checkStartingMembers(round, current, run, context);
  run.accept(consequencesOf(round));
  return { ...round, current };
}

/** Rejects a start that would lose writes. It follows the prompt, so that its result is current. */
async function checkStartingMembers(
  round: Round,
  current: ObservedEnsemble,
  run: UpRun,
  context: ActionContext,
): Promise<void> {
  const preparation = preparationOf(round);
  const savesData = (preparation?.running?.unsaved.length ?? 0) > 0;
  if (!preparation || savesData || isRepair(round.request, run)) return;
  const operations = round.stages.flatMap((stage) => (stage.kind === 'members' ? stage.plan.operations : []));
  await refuseLossyStart(stateAfter(preparation, current), operations, context);
}

/** Rejects an outage that the user cannot have expected, so that running the command is no consent to it. */
function refuseUnverifiedQuorum(round: Round): void {
  const { name } = round.request;
  const risk = consequencesOf(round).find(({ kind }) => kind === 'unverified-quorum');
  if (!risk) return;
  throw new ZkdError('timeout', formatMeaning(name, [risk.text]), {
    suggestions: [USE_LONGER_TIMEOUT, cmd`zkd cluster status ${name}`],
    details: { cluster: name },
  });
}

function questionsOf({ stages, request, observed: { record } }: Round, { confirmed }: UpRun): ChangeQuestion[] {
  return stages.flatMap((stage) => {
    if (stage.kind === 'members') return buildMemberQuestions(request.name, stage.plan.questions, confirmed);
    return stage.kind === 'resize' && record ? buildResizeQuestions(stage.plan, record, confirmed) : [];
  });
}

/**
 * Observes the ensemble again after a prompt, which may have been open for a long time. If the settings or the planned
 * preparation have changed, `up` starts over and asks again. If another ensemble has taken the name, `up` fails,
 * because the user's answer does not apply to that ensemble.
 */
async function observeAfterPrompt(round: Round, run: UpRun, context: ActionContext): Promise<ObservedEnsemble> {
  const { request, observed: before } = round;
  const observed = await observeEnsemble(request, run, context);
  if (observed.record?.ensemble !== before.record?.ensemble) throw ensembleReplacedError(request.name);
  if (observed.record?.revision !== before.record?.revision) throw concurrentChangeError(request.name);
  const confirmed = preparationOf(round);
  const verifiesAll = (confirmed?.unsaved?.length ?? 0) > 0;
  const current = await gatherPreparation(request, observed, context, { verifiesAll });
  if (confirmed && !isDeepStrictEqual(choicesOf(current), choicesOf(confirmed)))
    throw concurrentChangeError(request.name);
  return observed;
}

function ensembleReplacedError(name: string): ZkdError {
  const message = `Ensemble "${name}" was created or removed while the prompt was open, so nothing was changed`;
  return new ZkdError('conflict', message, { suggestions: [cmd`zkd cluster ls`], details: { cluster: name } });
}
