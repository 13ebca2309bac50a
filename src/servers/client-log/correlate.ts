/** Finds what the servers logged when a client had a problem, or about its session. Pure. */
import { formatLogClock } from '../../runtime/text/log-time.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { EnsembleHistory } from '../server-log/elections/index.js';
import {
  analyzeLog,
  readTlsMismatch,
  showsServing,
  splitRuns,
  traceSession,
  type LogAnalysis,
  type LogEntry,
  type LogFinding,
} from '../server-log/index.js';
import type { ClientAnalysis, ClientProblem } from './analyze.js';
import type { Connect } from './incidents.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';

export interface ServerLog {
  readonly name: string;
  readonly analysis: LogAnalysis;
  readonly hasTimeZone: boolean;
}

export interface ClientLog {
  readonly name: string;
  readonly analysis: ClientAnalysis;
  /** The time zone in which times are reported. */
  readonly utcOffsetMs?: number;
  readonly hasTimeZone: boolean;
}

export interface ServerSide {
  readonly texts: readonly string[];
  /** Whether the servers logged something at that time that can explain the problems. */
  readonly showsEvent: boolean;
  /** The fixes for the causes that the servers' logs show. */
  readonly fixes: readonly Suggestion[];
}

interface Observation {
  readonly text: string;
  readonly fix?: Suggestion | undefined;
}

/** The time of a problem, by the clock of the servers. */
interface Period {
  readonly startMs: number;
  readonly endMs: number;
}

/** Both sides log the same event this far apart at most, if their clocks agree. */
const TOLERANCE_MS = 3000;
/** A client notices a frozen or lost server only after two thirds of its session timeout. */
const NOTICE_MS = 30_000;
const LAST_ATTEMPTS_MS = 5000;
const MAX_ENTRIES = 20_000;
const MAX_OBSERVATIONS = 3;

const REJECTIONS: readonly LogFinding['kind'][] = ['connection-limit', 'client-ahead', 'client-tls', 'authentication'];
const STALLS: readonly LogFinding['kind'][] = ['jvm-pause', 'slow-fsync'];

/** The incidents of a server that can lead to a problem of a client. Others would concern another client. */
const RELATED_INCIDENTS: readonly (readonly [RegExp, readonly LogFinding['kind'][]])[] = [
  [/^(?:handshake-closed|reconnect-closed|not-connected)$/, REJECTIONS],
  [/^(?:disconnected|connection-loss|suspended)$/, [...REJECTIONS, ...STALLS, 'request-too-large']],
  [/^(?:no-response|connect-timeout|request-timeout|expired)$/, STALLS],
  [/^(?:auth-|sasl-|kerberos-)/, ['authentication']],
  [/^(?:quota|unknown-error-code)$/, ['quota', 'authentication']],
];

/** Returns what the servers' logs add to the problems of one client, which usually belong to the same event. */
export function explainFromServers(
  problems: readonly ClientProblem[],
  client: ClientLog,
  servers: readonly ServerLog[],
): ServerSide {
  const offsetMs = findClockOffset(client.analysis, servers);
  const periodOf = (problem: ClientProblem): Period => ({
    startMs: findRelevantStart(problem) + (offsetMs ?? 0),
    endMs: problem.last.timeMs + (offsetMs ?? 0),
  });
  const clocks = describeClocks(client, servers, offsetMs);
  const events = problems.flatMap((problem) => observe(problem, periodOf(problem), servers));
  const eventTexts = [...new Set(events.map(({ text }) => text))].slice(0, MAX_OBSERVATIONS);
  const expiries = new Set(problems.flatMap((problem) => describeExpiries(problem, servers, client)));
  const fixes = events.flatMap(({ text, fix }) => (fix !== undefined && eventTexts.includes(text) ? [fix] : []));
  if (events.length > 0)
    return { texts: [`at that time${clocks}, ${eventTexts.join(', and ')}`, ...expiries], fixes, showsEvent: true };
  const open = problems.some(({ row }) => row.nature === 'cause') ? undefined : problems.find(hasOpenCause);
  const absence = open ? [describeAbsence(periodOf(open), servers, clocks)] : [];
  return { texts: [...expiries, ...absence], fixes, showsEvent: false };
}

/** An event that has ended cannot explain failures that continue, so only their last attempts count. */
const findRelevantStart = ({ first, last, recovery }: ClientProblem): number =>
  recovery ? first.timeMs : Math.max(first.timeMs, last.timeMs - LAST_ATTEMPTS_MS);

/** Returns whether the cause of a problem may lie with the servers. */
const hasOpenCause = ({ row }: ClientProblem): boolean =>
  row.scope === 'connection' && row.nature !== 'cause' && row.family !== 'jaas-section';

/**
 * Returns how far the servers' timestamps are ahead of the client's, if both sides have logged the start of the same
 * session. This corrects both a time zone and a wrong clock.
 */
function findClockOffset({ connects }: ClientAnalysis, servers: readonly ServerLog[]): number | undefined {
  const logs = servers.map(({ analysis }) => analysis.entries);
  const start = connects.findLast(({ startsSession }) => startsSession);
  if (start?.session === undefined) return undefined;
  const events = traceSession(start.session, logs);
  const [onlyConnect, reconnect] = events.filter(({ kind }) => kind === 'connected');
  // Before 3.6, a server logs no creation, and its log may start with a reconnect.
  const hasReconnected = reconnect !== undefined || connects.some((other) => isReconnect(other, start));
  const event = events.find(({ kind }) => kind === 'created') ?? (hasReconnected ? undefined : onlyConnect);
  const offsetMs = (event?.timeMs ?? NaN) - start.entry.timeMs;
  return Number.isNaN(offsetMs) ? undefined : offsetMs;
}

const isReconnect = (connect: Connect, start: Connect): boolean =>
  connect.session === start.session && connect.entry.timeMs - start.entry.timeMs > TOLERANCE_MS;

function describeClocks(client: ClientLog, servers: readonly ServerLog[], offsetMs: number | undefined): string {
  if (offsetMs === undefined)
    return [client, ...servers].every(({ hasTimeZone }) => hasTimeZone) ? '' : ' (if the logs have the same time zone)';
  if (Math.abs(offsetMs) <= TOLERANCE_MS) return '';
  const direction = offsetMs > 0 ? 'ahead' : 'behind';
  return ` (the servers' timestamps are ${formatDurationMs(Math.round(Math.abs(offsetMs) / 1000) * 1000)} ${direction})`;
}

function observe(problem: ClientProblem, period: Period, servers: readonly ServerLog[]): Observation[] {
  const { row } = problem;
  const kinds = RELATED_INCIDENTS.find(([families]) => families.test(row.family))?.[1] ?? [];
  if (Number.isNaN(period.startMs) || (!hasOpenCause(problem) && kinds.length === 0)) return [];
  const states = servers.map((server) => ({ ...server, then: analyzeUntil(server.analysis.entries, period.endMs) }));
  const incidents = states.flatMap(({ name, then }) => findIncidents(name, then, kinds, period));
  if (!hasOpenCause(problem)) return incidents;
  const covering = states.filter(({ analysis }) => covers(analysis, period, NOTICE_MS));
  const outages = covering.flatMap(({ name, then }) => findOutage(name, then) ?? []);
  // Only the first failure can come long after its reason.
  const isRepeated = findRelevantStart(problem) > problem.first.timeMs;
  const elections = findElection(servers, period, isRepeated ? TOLERANCE_MS : NOTICE_MS);
  // The reason of an election already names the member that was restarted.
  const disruptions = elections.length > 0 ? elections : [...findRestarts(servers, period), ...outages];
  return [...incidents, ...findTlsMismatch(row.family, servers, period), ...disruptions];
}

/** Analyzes the log of a server as if it ended with the problem. */
function analyzeUntil(entries: readonly LogEntry[], endMs: number): LogAnalysis {
  const earlier = entries.filter(({ timeMs }) => timeMs <= endMs + TOLERANCE_MS).slice(-MAX_ENTRIES);
  const lines = earlier.flatMap(({ text, timeMs }) => {
    const time = new Date(timeMs).toISOString();
    return text.split('\n').map((line) => ({ line, time }));
  });
  return analyzeLog(lines, { secrets: entries[0]?.secrets });
}

function findIncidents(
  name: string,
  { findings }: LogAnalysis,
  kinds: readonly LogFinding['kind'][],
  { startMs }: Period,
): Observation[] {
  return findings
    .filter(({ kind, entry }) => kinds.includes(kind) && entry.timeMs >= startMs - TOLERANCE_MS)
    .map(({ cause, fix }) => ({ text: `${name} logged that ${cause}`, fix: fix.general }));
}

/** A server reports these only if they recur, because probes cause them too. Here, one that coincides is enough. */
function findTlsMismatch(family: string, servers: readonly ServerLog[], { startMs, endMs }: Period): Observation[] {
  if (family !== 'handshake-closed') return [];
  const isDuring = ({ timeMs }: LogEntry): boolean =>
    timeMs >= startMs - TOLERANCE_MS && timeMs <= endMs + TOLERANCE_MS;
  return servers.flatMap(({ name, analysis }) => {
    const mismatch = analysis.entries.filter(isDuring).map(readTlsMismatch).find(Boolean);
    return mismatch ? [{ text: `${name} logged that ${mismatch.cause}`, fix: mismatch.fix }] : [];
  });
}

function findOutage(name: string, { state, findings }: LogAnalysis): Observation | undefined {
  if (state !== 'stopped' && state !== 'not-serving') return undefined;
  const outage = state === 'stopped' ? `${name} had exited` : `${name} was not serving requests`;
  const reason = findings.find(({ explainsOutage }) => explainsOutage);
  return reason ? { text: `${outage}, because ${reason.cause}`, fix: reason.fix.general } : { text: outage };
}

function findElection(servers: readonly ServerLog[], { startMs, endMs }: Period, noticeMs: number): Observation[] {
  const history = new EnsembleHistory(servers.map(({ name, analysis }) => ({ name, entries: analysis.entries })));
  const stall = history.findStall(startMs);
  const election = history.findElections(startMs - noticeMs).findLast(({ timeMs }) => timeMs <= endMs + TOLERANCE_MS);
  if (!election) return stall ? [{ text: stall.cause, fix: stall.fix }] : [];
  const { reason } = election;
  return [{ text: `the servers held an election${reason ? `, because ${reason.cause}` : ''}`, fix: reason?.fix }];
}

/** Returns the servers that started during the problem or soon after it, and so were down or not ready. */
function findRestarts(servers: readonly ServerLog[], { startMs, endMs }: Period): Observation[] {
  const isRestart = (run: readonly LogEntry[]): boolean => {
    const startedMs = run[0]?.timeMs ?? NaN;
    const readyMs = run.find(showsServing)?.timeMs ?? startedMs;
    return readyMs >= startMs && startedMs <= endMs + NOTICE_MS;
  };
  return servers
    .filter(({ analysis }) => splitRuns(analysis.entries).slice(1).some(isRestart))
    .map(({ name }) => ({ text: `${name} was being started` }));
}

/** A session id identifies the client, so this needs no clock. */
function describeExpiries({ row, session }: ClientProblem, servers: readonly ServerLog[], client: ClientLog): string[] {
  if (session === undefined || !['expired', 'client-paused'].includes(row.family)) return [];
  return servers.flatMap(({ name, analysis }) => {
    const expiry = traceSession(session, [analysis.entries]).find(({ kind }) => kind === 'expired');
    if (!expiry) return [];
    const timeout = formatDurationMs(expiry.timeoutMs ?? 0);
    return [
      `${name} expired the session ${session}${formatAt(expiry.timeMs, client.utcOffsetMs)}, after ${timeout} without a heartbeat`,
    ];
  });
}

/** A log that was read from a running server covers the time until it was read, even if it has no recent line. */
function covers({ entries, nowMs }: LogAnalysis, { startMs, endMs }: Period, toleranceMs: number): boolean {
  const firstMs = entries.find(({ timeMs }) => !Number.isNaN(timeMs))?.timeMs ?? NaN;
  return firstMs <= endMs + TOLERANCE_MS && nowMs >= startMs - toleranceMs;
}

/** Says why the servers' logs add nothing. */
function describeAbsence(period: Period, servers: readonly ServerLog[], clocks: string): string {
  if (Number.isNaN(period.startMs)) return "its lines have no date and time to compare with the servers' logs";
  const missing = servers.filter(({ analysis }) => !covers(analysis, period, TOLERANCE_MS)).map(({ name }) => name);
  if (missing.length === servers.length) return `the servers' logs do not cover that time${clocks}`;
  const gaps = missing.length > 0 ? `, but the log of ${missing.join(', ')} does not cover it` : '';
  return `the servers' logs show no reason at that time${clocks}${gaps}`;
}

/** Returns " at" and a time to the second, or an empty string for a log without timestamps. */
export const formatAt = (timeMs: number, utcOffsetMs: number | undefined): string =>
  Number.isNaN(timeMs) ? '' : ` at ${formatLogClock(timeMs, utcOffsetMs)}`;
