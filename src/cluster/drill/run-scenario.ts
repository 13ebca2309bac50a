/** One scenario of a drill: fault, hold, heal, and check. */
import { hasCode, hasReason, messageOf } from '../../errors.js';
import { withCleanUp, type Defer } from '../../runtime/async/clean-up.js';
import { retryUntil, systemClock } from '../../runtime/async/retry-until.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { heal } from '../actions/heal.js';
import { askMembers } from '../faults/clients.js';
import { expireSessions } from '../faults/expire.js';
import { hitMembers } from '../faults/inject-fault.js';
import type { FaultContext } from '../faults/targets.js';
import { quorumOf } from '../model/members.js';
import type { LocalEnsemble } from '../observe/faults.js';
import { readStatus } from '../health/status/status.js';
import { Application, type MemberQuery } from './application-monitor.js';
import { CommandTest } from './command-test.js';
import { longestGap, notRun, type Scenario, type ScenarioResult } from './scenarios.js';
import { startTested, type TestedCommand } from './tested-command.js';
import type { Round, Writers } from './writers.js';

export interface Ground {
  readonly observed: LocalEnsemble;
  readonly writers: Writers;
  readonly holdMs: number;
  readonly timeoutMs: number;
  readonly maxOutageMs: number | undefined;
  readonly tested: TestedCommand | undefined;
  readonly waitsForReady: boolean;
}

type Outcome = Pick<ScenarioResult, 'members' | 'outageMs' | 'wholeAfterMs' | 'causes'>;

/** How long an isolation outlives its hold if zkd is killed. */
const SPARE_MS = 30_000;

export const runScenario = (
  scenario: Scenario,
  ground: Ground,
  context: FaultContext,
): Promise<Omit<ScenarioResult, 'warnings'>> =>
  withCleanUp(async (defer) => {
    const startedAt = performance.now();
    const { observed, writers, tested } = ground;
    const readLeader = async () => (await readStatus(context.engine, observed.name, context.probe)).cluster.leader;
    const leaderBefore = await readLeader();
    const test = tested && (await startTest(tested, scenario, ground, context, defer));
    const failure = await test?.waitForStart();
    if (failure) {
      const { causes, exitCode: commandExitCode } = failure;
      const tookMs = Math.round(performance.now() - startedAt);
      return { ...notRun(scenario, ''), status: 'failed', causes, commandExitCode, tookMs };
    }
    const round: Round = { moments: [], unknown: 0 };
    const outcome = await (scenario.kind === 'expire'
      ? expire(round, ground, test, context)
      : writers.during(round, () => hitAndHeal(scenario, round, ground, test, context)));
    const command = await test?.finish();
    const [found, leaderAfter] = await Promise.all([writers.readBack(), readLeader()]);
    const lost = new Set(found.flatMap(({ missing }) => missing ?? [])).size;
    const causes = [
      ...found.flatMap(({ member, missing }) => {
        if (!missing) return [`member ${member} cannot be read, so its writes are not checked`];
        return missing.length > 0 ? [`member ${member} lacks ${missing.length} of the acknowledged writes`] : [];
      }),
      ...(round.moments.length === 0 ? ['no write was acknowledged'] : []),
      ...outcome.causes,
      ...(command?.causes ?? []),
    ];
    return {
      name: scenario.name,
      status: causes.length > 0 ? 'failed' : 'passed',
      ...outcome,
      causes,
      leaderBefore,
      leaderAfter,
      acknowledged: round.moments.length,
      unknown: round.unknown,
      lost: lost === 0 && found.some(({ missing }) => !missing) ? null : lost,
      commandExitCode: command?.exitCode ?? null,
      tookMs: Math.round(performance.now() - startedAt),
    };
  });

async function startTest(
  tested: TestedCommand,
  scenario: Scenario,
  { observed, writers, timeoutMs, waitsForReady }: Ground,
  context: FaultContext,
  defer: Defer,
): Promise<CommandTest> {
  const query: MemberQuery = (word, { skipped, signal = context.signal } = {}) =>
    askMembers(observed, word, { ...context, signal }, skipped);
  const application = new Application(query, writers);
  await application.recordOldSessions();
  const command = await startTested(tested, scenario.name, context, defer);
  const options = { scenario, program: tested.command[0], timeoutMs, waitsForReady };
  return new CommandTest(command, application, options, context);
}

/** Waits for about two writes of each writer. */
async function awaitWrites({ moments }: Round, { observed }: Ground, { signal }: FaultContext): Promise<void> {
  const wanted = moments.length + 2 * observed.members.size;
  await retryUntil(async () => moments.length >= wanted || undefined, { timeoutMs: 10_000, intervalMs: 20, signal });
}

async function hitAndHeal(
  scenario: Exclude<Scenario, { kind: 'expire' }>,
  round: Round,
  ground: Ground,
  test: CommandTest | undefined,
  context: FaultContext,
): Promise<Outcome> {
  const { observed, holdMs, maxOutageMs = Infinity } = ground;
  await awaitWrites(round, ground, context);
  const hitAt = performance.now();
  const fault = { ...scenario, name: observed.name, forMs: holdMs + SPARE_MS };
  const { members } = await hitMembers(fault, { ...context, beforeFault: test && (() => test.recordStartOfFault()) });
  const hold = systemClock.sleep(holdMs, context.signal);
  await (test?.watchDuring(hold, scenario.kind === 'isolate' ? [] : members) ?? hold);
  const healedAt = performance.now();
  const { wholeAfterMs, causes } = await makeWhole(ground, context);
  await awaitWrites(round, ground, context);
  const outageMs = longestGap(round.moments, hitAt, performance.now());
  const { size } = observed.record.settings;
  // Without a quorum the outage lasts as long as the fault, whatever the ensemble does.
  const hadQuorum = size - members.length >= quorumOf(size);
  const judgedMs = hadQuorum ? outageMs : longestGap(round.moments, healedAt, performance.now());
  const tooLong = `no write for ${formatDurationMs(judgedMs)}${hadQuorum ? '' : ' after the fault'}, which is more than --max-outage`;
  return { members, outageMs, wholeAfterMs, causes: judgedMs > maxOutageMs ? [...causes, tooLong] : causes };
}

/** The writers may have the address of the clients, so they rest meanwhile. */
async function expire(
  round: Round,
  ground: Ground,
  test: CommandTest | undefined,
  context: FaultContext,
): Promise<Outcome> {
  const write = () => ground.writers.during(round, () => awaitWrites(round, ground, context));
  await write();
  await test?.recordStartOfFault();
  const fault = await expireSessions({ name: ground.observed.name }, context).catch((error: unknown) => {
    // A command without a session fails the scenario. In other cases the scenario cannot be run.
    if (hasReason(error, 'no-session') && test?.application.presence === 'none') return undefined;
    throw error;
  });
  if (fault === undefined) return { members: [], outageMs: null, wholeAfterMs: null, causes: [] };
  const { members, sessions } = fault;
  test?.application.addSessions(sessions);
  const whole = await makeWhole(ground, context);
  if (whole.wholeAfterMs !== null) await write();
  return { members, outageMs: null, ...whole };
}

async function makeWhole(
  { observed: { name }, timeoutMs }: Ground,
  context: FaultContext,
): Promise<Pick<Outcome, 'wholeAfterMs' | 'causes'>> {
  try {
    return { wholeAfterMs: (await heal({ name, timeoutMs }, context)).tookMs, causes: [] };
  } catch (error) {
    if (context.signal.aborted || hasCode(error, 'engine-unavailable')) throw error;
    return { wholeAfterMs: null, causes: [messageOf(error)] };
  }
}
