/** Joins the logs of an ensemble's members, with what their containers, pods and metrics show about restarts. Pure. */
import { EnsembleHistory, type MemberLog, type ProcessEvent } from '../../servers/server-log/elections/index.js';
import { findExpiries, RECENT_LOG_MS, type Expiry, type LogAnalysis } from '../../servers/server-log/index.js';
import type { ServerRuntime } from '../../servers/access/index.js';
import type { Period } from '../../zookeeper/files/index.js';
import type { SavedLog } from './examine/examine-saved-logs.js';
import type { Facts } from './facts.js';
import { metricOf } from './finding.js';
import type { ServerFacts } from './server-facts.js';
import { STOP_CODES } from '../../runtime/stop-codes.js';

export interface EnsembleLogs {
  readonly members: readonly MemberLog[];
  readonly history: EnsembleHistory;
  /** The current time by the clock of the logs. For saved logs, it is the time of their last line. */
  readonly nowMs: number;
}

const TIME_ZONE_STEP_MS = 15 * 60_000;

export function joinLiveLogs({ servers, nowMs: localNowMs }: Pick<Facts, 'servers' | 'nowMs'>): EnsembleLogs {
  const nowMs = findLatestTime(servers.flatMap(({ log }) => log ?? [])) ?? localNowMs;
  const members = servers.map((server) => ({
    name: server.name,
    entries: server.log?.entries ?? [],
    isPaused: server.runtime?.state === 'paused',
    processEvents: [...readRuntimeEvents(server.runtime), ...readStarts(server, nowMs)],
  }));
  return { members, history: new EnsembleHistory(members), nowMs };
}

/** Returns when the logs show a server to have been frozen. The times are in UTC, as in transactions. */
export function findPausesOf({ name }: ServerFacts, facts: Facts): Period[] {
  const { history, nowMs } = joinLiveLogs(facts);
  const offsetMs = TIME_ZONE_STEP_MS * Math.round((nowMs - facts.nowMs) / TIME_ZONE_STEP_MS);
  return history
    .findPauses(name)
    .map(({ fromMs, untilMs }) => ({ fromMs: fromMs - offsetMs, untilMs: untilMs - offsetMs }));
}

export function joinSavedLogs(logs: readonly SavedLog[]): EnsembleLogs {
  const members = logs.map(({ name, analysis }) => ({ name, entries: analysis.entries }));
  // If a log mixes several servers, the startup of one would look like a restart of another.
  const history = new EnsembleHistory(members.filter((_, index) => (logs[index]?.memberIds.length ?? 0) <= 1));
  const nowMs = findLatestTime(logs.map(({ analysis }) => analysis)) ?? NaN;
  return { members, history, nowMs };
}

function findLatestTime(logs: readonly LogAnalysis[]): number | undefined {
  const times = logs.map(({ nowMs }) => nowMs).filter(Number.isFinite);
  return times.length > 0 ? Math.max(...times) : undefined;
}

/** Returns the start of the server's process, and when it joined its first quorum. Each election resets `uptime`. */
function readStarts(server: ServerFacts, nowMs: number): ProcessEvent[] {
  const joinedAgoMs = metricOf(server, 'looking_count') === 1 ? metricOf(server, 'uptime') : undefined;
  const ages = [server.processFacts?.process?.ageMs, joinedAgoMs];
  return ages.flatMap((ageMs) => (ageMs === undefined ? [] : { timeMs: nowMs - ageMs }));
}

function readRuntimeEvents(runtime: ServerRuntime | undefined): ProcessEvent[] {
  if (!runtime) return [];
  const { pod, container } = runtime;
  const startMs = pod?.startedAtMs ?? container?.startedAtMs;
  const exitMs = pod?.lastExit?.atMs ?? container?.finishedAtMs;
  return [
    ...(startMs === undefined ? [] : [{ timeMs: startMs }]),
    ...(exitMs === undefined ? [] : [{ timeMs: exitMs, crash: describeCrash(runtime) }]),
  ];
}

/** Describes how the server's last run has failed, or returns undefined if it was stopped. */
function describeCrash({ pod, isOutOfMemory, exitCode, restarts }: ServerRuntime): string | undefined {
  if (isOutOfMemory || pod?.lastExit?.isOutOfMemory) return 'was killed for using too much memory';
  if (exitCode !== undefined) return STOP_CODES.report.includes(exitCode) ? undefined : `exited with code ${exitCode}`;
  // The engine forgets the exit code when it restarts a container, and resets the count when a user does.
  return restarts > 0 ? 'exited unexpectedly, and its container was restarted' : undefined;
}

/** Returns the recent expiries. Sessions from before a startup or a restore have no client that could keep them. */
export const selectRecentExpiries = ({ members, nowMs }: EnsembleLogs): Expiry[] =>
  findExpiries(members.map(({ entries }) => entries)).filter(
    ({ timeMs, isLeftover }) => !isLeftover && !(nowMs - timeMs > RECENT_LOG_MS),
  );
