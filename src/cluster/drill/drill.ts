/** Runs the scenarios of a drill in sequence. Afterwards the ensemble is healed, and the drill's znodes are removed. */
import type { Engine } from '../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { withCleanUp, type Defer } from '../../runtime/async/clean-up.js';
import { USE_YES } from '../../runtime/consent.js';
import type { Address, OpenSession } from '../../zookeeper/index.js';
import { heal } from '../actions/lifecycle/heal.js';
import { requirePerl } from '../faults/partition.js';
import type { FaultContext } from '../faults/targets.js';
import { lockVolumeName } from '../model/names.js';
import { readEnvironment } from '../observe/environment.js';
import { observeForFault, type LocalEnsemble } from '../observe/faults.js';
import { acquireLock, rejectOtherOwner } from '../apply/process-lock.js';
import { addressOf, membersOf, assertReachable } from '../observe/addresses.js';
import { findUntestedCause } from './command-test.js';
import { runScenario, type DrillSetup } from './run-scenario.js';
import { hasHadFault, notRunResult, needsSeveralVoters, type Scenario, type ScenarioResult } from './scenarios.js';
import { Writers } from './writers.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import type { ChangePlan } from '../../runtime/change.js';
import { rollBack } from '../../runtime/rollback.js';
import { checkStart } from '../actions/lifecycle/start.js';
import type { UpContext } from '../gather/up-context.js';
import { step } from '../../runtime/step-observer.js';

interface DrillRequest extends Pick<DrillSetup, 'timeoutMs' | 'maxOutageMs' | 'testedCommand' | 'waitsForReady'> {
  readonly name: string;
  readonly scenarios: readonly Scenario[];
  readonly faultDurationMs: number | undefined;
  readonly onProgress?: DrillProgress;
}

type DrillContext = UpContext & { readonly openSession: OpenSession };

/** Called after each scenario, with the results so far. */
export type DrillProgress = (finished: readonly ScenarioResult[]) => Promise<void>;

interface DrillPlan extends ChangePlan<DrillResult> {
  /** Whether the ensemble belongs to a `cluster run`, which removes it when its command ends. */
  readonly isTemporary: boolean;
  readonly apply: (onProgress?: DrillProgress) => Promise<DrillResult>;
}

export interface DrillResult {
  readonly cluster: string;
  /** Whether at least one scenario was run, and none has failed. */
  readonly passed: boolean;
  readonly scenarios: readonly ScenarioResult[];
  readonly dryRun: boolean;
  readonly tookMs: number;
}

/** The default duration of a fault: twice the time after which servers notice an unresponsive peer. */
const HOLD_TICKS = 10;

/** Checks that the drill can run, without changing anything. */
export async function planDrill(request: DrillRequest, context: DrillContext): Promise<DrillPlan> {
  const { name } = request;
  const { engine } = context;
  const observed = await observeForFault(engine, name);
  assertReachable(engine, observed);
  await rejectOtherOwner(engine, name, 'drill');
  await checkStart(observed, [], context);
  const impact = `A drill makes members of ensemble "${name}" unavailable, and its clients may lose their sessions`;
  const question = {
    text: `${impact}. Start the drill?`,
    noTerminalError: new ZkdError('usage', `${impact}. This requires confirmation`, { suggestions: [USE_YES] }),
    declinedError: new ZkdError('refused', 'The drill was not confirmed'),
  };
  return {
    isTemporary: observed.record.owner !== undefined,
    questions: [question],
    preview: () => ({ cluster: name, passed: false, scenarios: [], dryRun: true, tookMs: 0 }),
    apply: (onProgress) => runDrill({ ...request, onProgress }, context),
  };
}

async function runDrill(request: DrillRequest, context: DrillContext): Promise<DrillResult> {
  const startedAt = performance.now();
  const { name } = request;
  const scenarios = await withCleanUp((defer) => runScenarios(request, context, defer));
  const hasStatus = (expected: ScenarioResult['status']): boolean =>
    scenarios.some(({ status }) => status === expected);
  return {
    cluster: name,
    passed: hasStatus('passed') && !hasStatus('failed'),
    scenarios,
    dryRun: false,
    tookMs: Math.round(performance.now() - startedAt),
  };
}

async function runScenarios(request: DrillRequest, context: DrillContext, defer: Defer): Promise<ScenarioResult[]> {
  const { engine, observer } = context;
  const warn = (error: unknown): void => observer.warn(messageOf(error));
  // Two drills would heal each other's faults.
  await acquireLock(engine, request.name, 'drill');
  defer(() => engine.removeVolume(lockVolumeName(request.name, 'drill')).catch(warn));
  await heal(request, context);
  const setup = await prepareSetup(request, context);
  await setup.writers.clear();
  defer(() => setup.writers.clear().catch(warn));
  const faultContext = { ...context, ownSessions: setup.writers.sessions };
  const results: ScenarioResult[] = [];
  try {
    for (const scenario of request.scenarios) {
      const hasNotRecovered = results.some((result) => hasHadFault(result) && result.wholeAfterMs === null);
      const run = async () =>
        hasNotRecovered
          ? notRunResult(scenario, 'the ensemble did not recover from an earlier scenario')
          : runWithWarnings(scenario, setup, faultContext);
      const result = await step(context, scenario.name, run, {
        title: `run scenario ${scenario.name}`,
        isSuccess: ({ status }) => status !== 'failed',
        note: ({ status }) => (status === 'failed' ? undefined : status.replace('-', ' ')),
      });
      warnIfFirstUntested(result, results, context);
      results.push(result);
      await request.onProgress?.(results);
    }
  } catch (error) {
    const uninterrupted = { ...context, signal: new AbortController().signal };
    throw await rollBack(error, [
      {
        description: `heal ensemble "${request.name}"`,
        suggestions: [cmd`zkd cluster heal ${request.name}`],
        run: async () => {
          await heal(request, uninterrupted);
        },
      },
    ]);
  }
  return results;
}

/**
 * Warns about the first scenario that has not tested the user's command, because the report can be minutes away. The
 * result already has this text as a cause, so it does not get the warning.
 */
function warnIfFirstUntested(
  { name, causes }: ScenarioResult,
  earlier: readonly ScenarioResult[],
  { observer }: DrillContext,
): void {
  const cause = findUntestedCause(causes);
  const hasWarned = earlier.some((result) => findUntestedCause(result.causes) !== undefined);
  if (cause !== undefined && !hasWarned) observer.warn(`${name}: ${cause}`);
}

async function prepareSetup(request: DrillRequest, context: DrillContext): Promise<DrillSetup> {
  const { name, testedCommand } = request;
  const { engine } = context;
  const observed = await observeForFault(engine, name);
  return {
    ...request,
    observed,
    writers: new Writers(await findMemberAddresses(engine, observed), context),
    faultDurationMs: request.faultDurationMs ?? HOLD_TICKS * observed.record.settings.tickTimeMs,
    testedCommand: testedCommand && {
      ...testedCommand,
      env: { ...testedCommand.env, ...(await readEnvironment(engine, name)) },
    },
  };
}

async function findMemberAddresses(engine: Engine, observed: LocalEnsemble): Promise<Map<number, Address>> {
  const addresses = new Map<number, Address>();
  for (const member of membersOf(observed)) {
    const address = await addressOf(engine, observed, member);
    if (address) addresses.set(member.id, address);
  }
  return addresses;
}

/** Runs a scenario without showing its steps, and adds its warnings to the result. */
async function runWithWarnings(scenario: Scenario, setup: DrillSetup, context: FaultContext): Promise<ScenarioResult> {
  const warnings: string[] = [];
  const warn = (text: Suggestion): void => {
    warnings.push(String(text));
    context.observer.warn(advice`${scenario.name}: ${text}`);
  };
  const ignore = (): void => undefined;
  const observer = { start: ignore, end: ignore, update: ignore, warn };
  const result = await tryScenario(scenario, setup, { ...context, observer });
  return { ...result, warnings };
}

async function tryScenario(
  scenario: Scenario,
  setup: DrillSetup,
  context: FaultContext,
): Promise<Omit<ScenarioResult, 'warnings'>> {
  const { observed } = setup;
  if (observed.record.settings.size === 1 && needsSeveralVoters(scenario))
    return notRunResult(scenario, 'the ensemble has only one voting member');
  try {
    if (scenario.kind === 'isolate' || scenario.kind === 'expire') await requirePerl(context.engine, observed);
    return await runScenario(scenario, setup, context);
  } catch (error) {
    if (!hasReason(error, 'unsupported', 'no-session')) throw error;
    return notRunResult(scenario, messageOf(error));
  }
}
