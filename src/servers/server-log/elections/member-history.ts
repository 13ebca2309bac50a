/** Reads from one member's log what matters for elections: when it left its quorum, and what happened to it. Pure. */
import type { LogEntry } from '../entries.js';
import { readLoggedSettings } from '../logged-settings.js';
import { FATAL_PATTERNS } from '../patterns/fatal-patterns.js';
import { INCIDENT_PATTERNS } from '../patterns/incident-patterns.js';
import type { LogKind, LogPattern } from '../patterns/pattern.js';
import { quoteCaptures } from '../quote.js';
import { showsServing, splitRuns } from '../server-state.js';
import { ZabReader } from '../trace/zab-reader.js';
import type { Suggestion } from '../../../runtime/text/suggestion.js';

/** The start or the end of a server's process, as its container, its pod or its metrics show it. */
export interface ProcessEvent {
  /** The time by the clock of the log. */
  readonly timeMs: number;
  /** How the process has failed, as a text that follows the member's name. Undefined if it was stopped or started. */
  readonly crash?: string;
}

export interface MemberLog {
  readonly name: string;
  readonly entries: readonly LogEntry[];
  readonly processEvents?: readonly ProcessEvent[];
  /** Whether its container is paused now. */
  readonly isPaused?: boolean;
}

/** A fault that a log pattern has found. */
export interface Fault {
  readonly kind: LogKind;
  readonly cause: string;
  readonly fix: Suggestion;
  readonly timeMs: number;
  /** How long the server was blocked until it logged the fault, or 0 if the fault is no stall. */
  readonly durationMs: number;
}

export interface MemberHistory extends Required<MemberLog> {
  /** When the member left its quorum. */
  readonly departures: readonly number[];
  /** When it started to serve requests. */
  readonly arrivals: readonly number[];
  /** When it started an epoch as the leader. */
  readonly victories: readonly number[];
  /** The faults that make a member leave its quorum. */
  readonly faults: readonly Fault[];
  /** The messages that another member did not respond in time. */
  readonly timeouts: readonly LogEntry[];
}

const DEPARTURE =
  /^(?:Exception when (?:following|observing) the leader|Shutdown called|PeerState set to LOOKING|Suggested leader: )/;
const STALL_KINDS: readonly LogKind[] = ['slow-fsync', 'jvm-pause'];
const FAILURE_KINDS: readonly LogKind[] = [
  'memory-full',
  'heap-full',
  'disk-full',
  'read-only-disk',
  'open-files',
  'transaction-too-large',
];
const FAULT_PATTERNS = [...FATAL_PATTERNS, ...INCIDENT_PATTERNS].filter(
  ({ kind }) => STALL_KINDS.includes(kind) || FAILURE_KINDS.includes(kind),
);
const TIMEOUT_PATTERNS = INCIDENT_PATTERNS.filter(({ kind }) => kind === 'sync-timeout');
/** Half of the shortest usual value of syncLimit, for logs that do not show the member's own. */
const DEFAULT_MIN_STALL_MS = 2000;

export function readHistory(log: MemberLog): MemberHistory {
  const { name, entries: allEntries, processEvents = [], isPaused = false } = log;
  const entries = allEntries.filter(({ timeMs }) => !Number.isNaN(timeMs));
  const minStallMs = findMinStallMs(entries);
  const faults = entries.flatMap((entry) => FAULT_PATTERNS.flatMap((pattern) => readFault(pattern, entry)).slice(0, 1));
  return {
    name,
    entries,
    isPaused,
    processEvents: [...processEvents, ...readStartups(entries)],
    ...readRoleChanges(entries),
    arrivals: entries.filter(showsServing).map(({ timeMs }) => timeMs),
    faults: faults.filter(({ kind, durationMs }) => !STALL_KINDS.includes(kind) || durationMs >= minStallMs),
    timeouts: entries.filter(({ text }) => TIMEOUT_PATTERNS.some(({ regex }) => regex.test(text))),
  };
}

/** Returns the duration from which a stall can explain a timeout. A busy server logs shorter ones at any time. */
function findMinStallMs(entries: readonly LogEntry[]): number {
  const settings = readLoggedSettings(entries);
  const syncLimitMs = Number(settings.get('syncLimit')) * Number(settings.get('tickTime'));
  return syncLimitMs > 0 ? syncLimitMs / 2 : DEFAULT_MIN_STALL_MS;
}

function readFault(pattern: LogPattern, entry: LogEntry): Fault[] {
  const found = pattern.regex.exec(entry.text);
  if (!found) return [];
  const captures = found.groups ?? {};
  if (pattern.accepts?.(captures) === false) return [];
  const quoted = quoteCaptures(captures, entry);
  const cause = pattern.cause(quoted);
  const durationMs = Number(captures['ms'] ?? 0);
  return [{ kind: pattern.kind, cause, fix: pattern.fix(quoted).general, timeMs: entry.timeMs, durationMs }];
}

/** A member that has not served since its startup or its last departure has no quorum to leave. */
function readRoleChanges(entries: readonly LogEntry[]): Pick<MemberHistory, 'departures' | 'victories'> {
  const departures: number[] = [];
  const victories: number[] = [];
  const reader = new ZabReader();
  const hidesRoles = !entries.some(({ level }) => level === 'INFO');
  for (const [index, run] of splitRuns(entries).entries()) {
    // The first run is the part of the log before any startup.
    let state: 'unknown' | 'serving' | 'electing' = index === 0 ? 'unknown' : 'electing';
    for (const entry of run) {
      const step = reader.read({ ...entry, timestamp: '', memberId: undefined });
      const mayServe = hidesRoles || state !== 'electing';
      const isElection = step?.kind === 'election';
      const hasLeft: boolean = (mayServe && DEPARTURE.test(entry.message)) || (state === 'serving' && isElection);
      if (hasLeft) departures.push(entry.timeMs);
      if (step?.kind === 'epoch') victories.push(entry.timeMs);
      if (hasLeft || isElection) state = 'electing';
      else if (showsServing(entry)) state = 'serving';
    }
  }
  return { departures, victories };
}

/** The lines of the start script have no time of their own in a saved log, so only the server's messages count. */
const readStartups = (entries: readonly LogEntry[]): ProcessEvent[] =>
  splitRuns(entries)
    .slice(1)
    .flatMap((run) => run.find(({ level }) => level !== '') ?? []);
