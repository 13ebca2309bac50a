/** Determines from a server's log when the server started, served and stopped. Pure. */
import type { LogEntry } from './entries.js';
import { SCRIPT_START_LINE, SERVER_START_LINE } from './startup.js';

/** A standalone server logs "Using checkIntervalMs" when it is ready, and so does a leader. */
const SERVING_LINE =
  /Peer state changed: \w+ - broadcast|Learner received UPTODATE|Have quorum of supporters|Using checkIntervalMs=/;
const SESSION_LINE = /Committing global session|Established session 0x/;
const SYNC_LINE = /Getting a (?:diff|snapshot) from|Truncating log to get in sync/;
const ELECTION_LINE =
  /(?<!set to) LOOKING(?: \(org\.apache\..{0,500})?$|Notification time out|Peer state changed: looking/;
const EXIT_LINE =
  /exiting abnormally|Exiting JVM with code|Severe unrecoverable error|^Exception in thread "main"|Could not create the Java Virtual Machine|# -XX:OnOutOfMemoryError="|insufficient memory for the Java/;

export const showsServing = ({ text }: Pick<LogEntry, 'text'>): boolean => SERVING_LINE.test(text);
export const showsExit = ({ text }: Pick<LogEntry, 'text'>): boolean => EXIT_LINE.test(text);
export const showsElection = ({ text }: Pick<LogEntry, 'text'>): boolean => ELECTION_LINE.test(text);

/**
 * Splits the entries into runs, oldest first. Each startup of the server begins a run. There is always at least one
 * run.
 */
export function splitRuns(entries: readonly LogEntry[]): LogEntry[][] {
  const hasScript = entries.some(({ text }) => SCRIPT_START_LINE.test(text));
  const start = hasScript ? SCRIPT_START_LINE : SERVER_START_LINE;
  const runs: LogEntry[][] = [[]];
  for (const entry of entries) {
    if (start.test(entry.text)) runs.push([]);
    runs.at(-1)?.push(entry);
  }
  return runs;
}

/** The state of a server. `stopped` means that its process has exited. */
export type ServerState = 'serving' | 'not-serving' | 'stopped';

/**
 * If a server still logs this long after an exit, it must have been restarted with a log level that hides the startup
 * messages.
 */
const MAX_EXIT_MS = 60_000;

/** Returns the state of the server at the end of its log, or undefined if the log does not show it. */
export function stateAtEnd(entries: readonly LogEntry[]): ServerState | undefined {
  const isStart = ({ text }: LogEntry): boolean => SERVER_START_LINE.test(text) || SCRIPT_START_LINE.test(text);
  const lastIndex = entries.findLastIndex(
    (entry) => showsServing(entry) || showsElection(entry) || showsExit(entry) || isStart(entry),
  );
  const last = entries[lastIndex];
  const laterEntries = entries.slice(lastIndex + 1);
  // The end of a long log may show nothing but client activity.
  if (!last || SCRIPT_START_LINE.test(last.text)) return hasLine(laterEntries, SESSION_LINE) ? 'serving' : undefined;
  if (showsServing(last)) return 'serving';
  if (!showsExit(last)) return showsServingSilently(entries, laterEntries) ? 'serving' : 'not-serving';
  const sinceExitMs = (entries.at(-1)?.timeMs ?? NaN) - last.timeMs;
  return sinceExitMs > MAX_EXIT_MS ? undefined : 'stopped';
}

const hasLine = (entries: readonly LogEntry[], pattern: RegExp): boolean =>
  entries.some(({ text }) => pattern.test(text));

/**
 * Returns whether a server serves although it has not logged that, as in ZooKeeper 3.4. `laterEntries` are those after
 * its last start or election. A failure would have led to another election, or to an exit.
 */
function showsServingSilently(entries: readonly LogEntry[], laterEntries: readonly LogEntry[]): boolean {
  const isStandalone = laterEntries.some(({ message }) => message === 'Starting server');
  // A session alone is not enough, because a server without a quorum may grant read-only ones.
  if (!isStandalone && !hasLine(laterEntries, SYNC_LINE)) return false;
  if (hasLine(laterEntries, SESSION_LINE)) return true;
  const isVersion34 = entries.some(({ message }) => message.startsWith('Server environment:zookeeper.version=3.4.'));
  return isVersion34 && (!isStandalone || hasLine(laterEntries, /binding to port/));
}
