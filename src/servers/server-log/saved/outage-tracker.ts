/** Finds the last outage in a log of any size, and keeps only the lines around it. */
import { RECENT_LOG_MS } from '../analyze.js';
import { showsElection, showsExit, showsServing } from '../server-state.js';
import { SCRIPT_START_LINE, SERVER_START_LINE } from '../startup.js';
import type { SavedLine } from './saved-log.js';

export interface LoggedOutage {
  /** The times are NaN if the log has no timestamps. */
  readonly startMs: number;
  /** When the server served again, or undefined if the log does not show that. */
  endMs: number | undefined;
  /** The lines before the outage, and its first and last ones up to its last fault. */
  readonly lines: SavedLine[];
  /** The first lines after the last fault. A stall is logged only when it is over. */
  readonly aftermath: SavedLine[];
}

const CONTEXT_LINES = 300;
const MAX_OUTAGE_LINES = 3000;
const MAX_LINE_LENGTH = 1000;
/** The election after a planned restart is shorter than this. */
const MAX_ELECTION_MS = 20_000;
/** After its own start, a server may have to wait for the others to start. */
const MAX_FIRST_ELECTION_MS = 100_000;
/** An error that makes a member leave its quorum is at most this much older than the election. */
const MAX_ERROR_AGE_MS = 5000;

const CLEAN_EXIT = /Exiting JVM with code 0|environment:/;
const QUORUM_ERROR =
  /SocketTimeoutException: Read timed out|due to transaction timeout|No space left on device|Disk quota exceeded|Read-only file system|version-2.{0,500}Permission denied|java\.lang\.OutOfMemoryError|Too many open files|is less than accepted epoch/;
/** This is the only sign of an election at log level WARN. */
const DEPARTURE = /PeerState set to LOOKING/;
const PEER_FAULT = /Cannot open (?:secure )?channel to/;
/** ZooKeeper 3.4 does not log that it serves. */
const SESSION = /Established session 0x/;

export class OutageTracker {
  /** The number of outages so far. */
  count = 0;
  last: LoggedOutage | undefined;
  /** The period without service that the log is in. It may turn out to be an ordinary election. */
  #current: LoggedOutage | undefined;
  #recent: SavedLine[] = [];
  #lastFaultMs = NaN;
  #lastErrorMs = NaN;
  #electionDeadlineMs: number | undefined;
  #isStarting = false;

  add({ line, time }: SavedLine): void {
    const text = line.slice(0, MAX_LINE_LENGTH);
    this.#remember({ line: text, time });
    const timeMs = Date.parse(time ?? '');
    if (showsServing({ text }) || SESSION.test(text)) this.#recordService(timeMs);
    else if (SERVER_START_LINE.test(text) || SCRIPT_START_LINE.test(text)) this.#recordStart();
    else if (showsExit({ text }) && !CLEAN_EXIT.test(text)) this.#recordFault(timeMs, true);
    else if (showsElection({ text })) this.#recordElection(timeMs);
    else if (timeMs - this.#lastErrorMs < MAX_ERROR_AGE_MS && DEPARTURE.test(text)) this.#recordFault(timeMs, true);
    else if (QUORUM_ERROR.test(text)) this.#lastErrorMs = timeMs;
    else if (this.#electionDeadlineMs !== undefined && PEER_FAULT.test(text)) this.#recordFault(timeMs, false);
  }

  #remember(line: SavedLine): void {
    this.#recent.push(line);
    if (this.#recent.length > 2 * CONTEXT_LINES) this.#recent.splice(0, CONTEXT_LINES);
    if (this.last && this.last.aftermath.length < CONTEXT_LINES) this.last.aftermath.push(line);
  }

  #recordService(timeMs: number): void {
    if (this.last) this.last.endMs ??= timeMs;
    this.#current = undefined;
    this.#electionDeadlineMs = undefined;
    this.#isStarting = false;
  }

  #recordStart(): void {
    if (this.#current !== this.last) this.#current = undefined;
    this.#electionDeadlineMs = undefined;
    this.#isStarting = true;
  }

  #recordElection(timeMs: number): void {
    // A server without a quorum logs at least once a minute, so after a longer gap this is another election.
    if (timeMs - this.#lastFaultMs > RECENT_LOG_MS) this.#electionDeadlineMs = undefined;
    this.#electionDeadlineMs ??= timeMs + (this.#isStarting ? MAX_FIRST_ELECTION_MS : MAX_ELECTION_MS);
    this.#recordFault(timeMs, timeMs > this.#electionDeadlineMs || timeMs - this.#lastErrorMs < MAX_ERROR_AGE_MS);
  }

  #recordFault(timeMs: number, isOutage: boolean): void {
    if (timeMs - this.#lastFaultMs > RECENT_LOG_MS) this.#current = undefined;
    this.#lastFaultMs = timeMs;
    this.#current ??= { startMs: timeMs, endMs: undefined, lines: [], aftermath: [] };
    const { lines, aftermath } = this.#current;
    const recent = this.#recent.splice(0);
    lines.push(...new Set([...aftermath.splice(0), ...recent]));
    if (lines.length > MAX_OUTAGE_LINES) lines.splice(MAX_OUTAGE_LINES / 3, MAX_OUTAGE_LINES / 3);
    if (!isOutage || this.last === this.#current) return;
    this.last = this.#current;
    this.count += 1;
  }
}
