/** Decides which failures in the log of a project's container still last. Pure. */
import {
  isFromClientLibrary,
  MAX_RETRY_PAUSE_MS,
  MAX_SHUTDOWN_MS,
  reportsLostData,
  START_TOLERANCE_MS,
  type ClientAnalysis,
  type ClientProblem,
} from '../../../servers/client-log/index.js';
import { showsServing, splitRuns } from '../../../servers/server-log/index.js';
import type { Facts } from '../facts.js';
import { isAvailable } from '../members.js';
import { dialsItself, type ProjectClient } from './clients.js';
import { STOP_CODES } from '../../../runtime/stop-codes.js';

export interface LastingFailure {
  readonly condition: 'has exited' | 'keeps restarting' | 'is disconnected' | 'is not registered';
  readonly problems: readonly ClientProblem[];
}

export interface FailingClient extends ProjectClient, Pick<LastingFailure, 'condition'> {
  /** The problems that still last. */
  readonly lasting: readonly ClientProblem[];
  /** The problems to report, including earlier causes. The most specific one comes first. */
  readonly problems: readonly ClientProblem[];
}

/** How long a client may take to find a server that is ready. Java remembers a failed lookup for ten seconds. */
const RECONNECT_MS = 15_000;
const MAX_START_MS = 300_000;

export function findLastingFailure(client: ProjectClient, facts: Facts): LastingFailure | undefined {
  const { state, container } = client.runtime;
  const select = (
    condition: LastingFailure['condition'],
    lasts: (problem: ClientProblem, client: ProjectClient, facts: Facts) => boolean,
  ): LastingFailure | undefined => {
    const logged = [...client.analysis.problems, ...client.analysis.consequences];
    const problems = logged.filter((problem) => lasts(problem, client, facts));
    return problems.length > 0 ? { condition, problems } : undefined;
  };
  if (state === 'stopped' && !container?.isRestarting) {
    if (STOP_CODES.blameError.includes(client.runtime.exitCode ?? 0)) return undefined;
    const hasOwnError = client.analysis.lastError !== undefined && !client.runtime.isOutOfMemory;
    return select('has exited', hasExitedWith) ?? (hasOwnError ? { condition: 'has exited', problems: [] } : undefined);
  }
  return (
    select('keeps restarting', keepsRestartingWith) ??
    select('is disconnected', isDisconnectedBy) ??
    select('is not registered', isUnregisteredBy)
  );
}

/** A broker that could not register with a new session keeps running, and does not try again. */
function isUnregisteredBy(problem: ClientProblem, client: ProjectClient, { claims }: Facts): boolean {
  const state = claims?.get(problem)?.state;
  return isInLastRun(problem, client) && (state === 'no-parent' || (state === 'absent' && reportsLostData(problem)));
}

/** Returns whether a client has just failed to connect, although that may still be part of a common start. */
export const isStillConnecting = (client: ProjectClient, facts: Facts): boolean =>
  client.runtime.state === 'running' &&
  client.analysis.problems.some(
    ({ row, last, recovery }) => row.scope === 'connection' && !recovery && nowOf(facts) - last.timeMs < RECONNECT_MS,
  );

/** Lists the reports of lost data that are current. Kafka and Solr keep running after some of them. */
export function listLossReports(client: ProjectClient, facts: Facts): ClientProblem[] {
  const lasting = findLastingFailure(client, facts)?.problems ?? [];
  const reports = [...(client.start?.problems ?? []), ...client.analysis.problems].filter(reportsLostData);
  return reports
    .filter((problem) => facts.claims?.get(problem)?.state !== 'restored')
    .filter((problem) => lasting.includes(problem) || isInLastRun(problem, client));
}

const isInLastRun = ({ last }: ClientProblem, { runtime }: ProjectClient): boolean =>
  last.timeMs >= (runtime.container?.startedAtMs ?? NaN) - START_TOLERANCE_MS;

/** Returns whether a problem can be the reason for the last exit. Many errors of requests are routine. */
function precedesExit({ row, last }: ClientProblem, { runtime, analysis }: ProjectClient): boolean {
  const delayMs = (runtime.container?.finishedAtMs ?? NaN) - last.timeMs;
  const mayBeRoutine = row.scope === 'request' && row.nature !== 'cause';
  if (runtime.isOutOfMemory || (mayBeRoutine && analysis.unknownExit !== undefined)) return false;
  return delayMs >= -START_TOLERANCE_MS && delayMs <= (mayBeRoutine ? START_TOLERANCE_MS : MAX_SHUTDOWN_MS);
}

const hasExitedWith = (problem: ClientProblem, client: ProjectClient): boolean =>
  !problem.recovery && isInLastRun(problem, client) && precedesExit(problem, client);

function keepsRestartingWith(problem: ClientProblem, client: ProjectClient, facts: Facts): boolean {
  const { row, last, recovery } = problem;
  const isWaiting = client.runtime.container?.isRestarting === true;
  if (client.runtime.restarts === 0 && !isWaiting) return false;
  if (!precedesExit(problem, client) && !hasJustRecurred(problem, client, facts)) return false;
  if (recovery) return row.scope === 'request' && nowOf(facts) - recovery.timeMs < findProbationMs(problem, client);
  const isRecent = isWaiting || nowOf(facts) - last.timeMs <= MAX_RETRY_PAUSE_MS;
  return isRecent && (row.scope === 'request' || continuesAfterStart(problem, client, facts));
}

/** Returns whether the current run has failed like an earlier one, and so is about to exit. */
function hasJustRecurred({ row, first, last }: ClientProblem, { runtime }: ProjectClient, facts: Facts): boolean {
  const exitMs = runtime.container?.finishedAtMs ?? NaN;
  const hasRecurred = row.nature === 'cause' && first.timeMs < exitMs && exitMs < last.timeMs;
  return hasRecurred && nowOf(facts) - last.timeMs < RECONNECT_MS;
}

/** Returns how long a new run must have been connected to be well beyond the point at which the last run failed. */
function findProbationMs({ last }: ClientProblem, { analysis }: ProjectClient): number {
  const connect = analysis.connects.findLast(({ entry }) => entry.lineIndex < last.lineIndex);
  const failedAfterMs = last.timeMs - (connect?.entry ?? last).timeMs;
  return 2 * Math.min(failedAfterMs, MAX_SHUTDOWN_MS) + START_TOLERANCE_MS;
}

function isDisconnectedBy(problem: ClientProblem, client: ProjectClient, facts: Facts): boolean {
  const { row, first, last, recovery, count } = problem;
  if (client.runtime.state !== 'running' || !isInLastRun(problem, client)) return false;
  if (row.scope !== 'connection' || row.family === 'jaas-section' || recovery) return false;
  // A client that backs off pauses for about as long as it has failed so far.
  const maxPauseMs = Math.min(2 * (last.timeMs - first.timeMs) + START_TOLERANCE_MS, MAX_RETRY_PAUSE_MS);
  const keepsFailing =
    count > 1 && nowOf(facts) - last.timeMs <= maxPauseMs && continuesAfterStart(problem, client, facts);
  const isOverdue = nowOf(facts) - Math.max(findReadyTime(facts), last.timeMs) > RECONNECT_MS;
  return keepsFailing || (isOverdue && logsConnections(client.analysis));
}

/** At level WARN, a client that has connected only stops logging failures. */
const logsConnections = ({ connects, entries }: ClientAnalysis): boolean =>
  connects.length > 0 || entries.some((entry) => entry.level === 'INFO' && isFromClientLibrary(entry));

/** Returns whether a failure to connect is more than the wait for servers that were starting too. */
const continuesAfterStart = ({ last }: ClientProblem, client: ProjectClient, facts: Facts): boolean =>
  dialsItself(client) || last.timeMs - findReadyTime(facts) > RECONNECT_MS;

/** Returns when the last of the available servers began to serve. */
function findReadyTime({ servers }: Facts): number {
  const times = servers.filter(isAvailable).map(({ log, runtime }) => {
    const startedAtMs = runtime?.container?.startedAtMs ?? 0;
    const servingMs =
      splitRuns(log?.entries ?? [])
        .at(-1)
        ?.find(showsServing)?.timeMs ?? NaN;
    // The part of the log that was read may begin long after the start.
    return servingMs > startedAtMs ? Math.min(servingMs, startedAtMs + MAX_START_MS) : startedAtMs;
  });
  return Math.max(0, ...times);
}

const nowOf = ({ project, nowMs }: Facts): number => project?.nowMs ?? nowMs;
