/** Reads what servers log about sessions: when they start, lose their connection and expire. Pure. */
import type { LogEntry } from './entries.js';
import { showsServing, splitRuns } from './server-state.js';

export interface SessionEvent {
  /** `rejected` means that the client came back after its session had ended. */
  readonly kind: 'created' | 'connected' | 'disconnected' | 'expired' | 'rejected';
  /** The id as `0x` and lower-case digits. */
  readonly session: string;
  readonly timeMs: number;
  /** The client's `host:port`, if the message has it. */
  readonly address: string | undefined;
  readonly timeoutMs: number | undefined;
}

export interface Expiry {
  readonly session: string;
  readonly timeMs: number;
  readonly timeoutMs: number;
  /** The client's last known `host:port`. Since 3.6, a server logs it only if a connection ends or is rejected. */
  readonly address: string | undefined;
  /** Whether the session was in the data at the server's startup, and no client has used it since. */
  readonly isLeftover: boolean;
}

const SESSION = '(?<session>0x[0-9a-f]+)';
const ADDRESS = String.raw`[^\s/]*/(?<address>[\w.:%[\]-]+:\d+)`;
const TIMEOUT = String.raw`(?<timeout>\d+)`;
const CLOSED_BY_CLIENT = '(?:EndOfStreamException: )?Unable to read additional data from client';

const MESSAGES: readonly (readonly [SessionEvent['kind'], string])[] = [
  ['expired', `Expiring session ${SESSION}, timeout of ${TIMEOUT}ms exceeded`],
  ['created', `Committing global session ${SESSION}`],
  ['connected', `Established session ${SESSION} with negotiated timeout ${TIMEOUT} for client ${ADDRESS}`],
  ['connected', `Client attempting to renew session ${SESSION} at ${ADDRESS}`],
  ['connected', String.raw`Session ${SESSION}: auth success for scheme \S+ and address ${ADDRESS}`],
  ['disconnected', `${CLOSED_BY_CLIENT}, it probably closed the socket: address = ${ADDRESS}, session = ${SESSION}`],
  ['disconnected', `Closed socket connection for client ${ADDRESS} which had sessionid ${SESSION}`],
  ['disconnected', `(?:Close of|Exception causing close of) session ${SESSION}`],
  ['rejected', `Invalid session ${SESSION} for client ${ADDRESS}, probably expired`],
];
/** The patterns match only at the start of a message, because clients can inject text into a log. */
const PATTERNS = MESSAGES.map(([kind, source]) => ({ kind, regex: new RegExp(`^${source}`) }));

/** A server rounds the end of a session up to its next tick, and logs the expiry slightly later. */
const EXPIRY_DELAY_MS = 5000;

/**
 * Returns what happened to one session, oldest first. Pass the logs of all members, because only the leader logs an
 * expiry, and only the client's own server logs its address.
 */
export function traceSession(session: string, logs: readonly (readonly LogEntry[])[]): SessionEvent[] {
  const id = session.toLowerCase().replace(/^0x0+(?=.)/, '0x');
  return readAllEvents(logs).filter((event) => event.session === id);
}

/** Returns the expired sessions in the logs of one ensemble, oldest first. */
export function findExpiries(logs: readonly (readonly LogEntry[])[]): Expiry[] {
  const startupTimes = logs.flatMap(findStartupTimes);
  const eventsBySession = Map.groupBy(readAllEvents(logs), ({ session }) => session);
  const expiries = [...eventsBySession.values()].flatMap((events) => toExpiry(events, startupTimes) ?? []);
  return expiries.sort((a, b) => a.timeMs - b.timeMs);
}

function toExpiry(events: readonly SessionEvent[], startupTimes: readonly number[]): Expiry | undefined {
  const expiry = events.findLast(({ kind }) => kind === 'expired');
  if (!expiry) return undefined;
  const { session, timeMs, timeoutMs = 0 } = expiry;
  const isUnusedSince = (startupMs: number): boolean =>
    Math.abs(timeMs - timeoutMs - startupMs) <= EXPIRY_DELAY_MS &&
    events.every((event) => event.kind === 'expired' || event.timeMs < startupMs);
  return {
    session,
    timeMs,
    timeoutMs,
    address: events.findLast(({ address }) => address !== undefined)?.address,
    isLeftover: startupTimes.some(isUnusedSince),
  };
}

/** Returns when the server first served requests after each startup. */
const findStartupTimes = (entries: readonly LogEntry[]): number[] =>
  splitRuns(entries)
    .slice(1)
    .flatMap((run) => run.find(showsServing)?.timeMs ?? []);

const readAllEvents = (logs: readonly (readonly LogEntry[])[]): SessionEvent[] =>
  logs.flatMap((entries) => entries.flatMap((entry) => readEvent(entry) ?? [])).sort((a, b) => a.timeMs - b.timeMs);

function readEvent({ message, exceptions, timeMs }: LogEntry): SessionEvent | undefined {
  // Before 3.9, a closed connection is logged as an exception.
  for (const text of [message, ...exceptions].filter((candidate) => candidate.includes('0x'))) {
    for (const { kind, regex } of PATTERNS) {
      const { session, address, timeout } = regex.exec(text)?.groups ?? {};
      if (session === undefined || session === '0x0') continue;
      return { kind, session, timeMs, address, timeoutMs: timeout === undefined ? undefined : Number(timeout) };
    }
  }
  return undefined;
}
