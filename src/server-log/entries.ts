/** Splits a server's log into entries, and determines from them when the server started, served and stopped. Pure. */
import { SCRIPT_START_LINE, SERVER_START_LINE } from './startup.js';

export interface LogInput {
  readonly line: string;
  /** The time of the line, in ISO 8601 format. */
  readonly time?: string;
}

export interface LogEntry {
  /** The message, and each of its exceptions on a line of its own, without stack frames. */
  readonly text: string;
  /** The index of its first line in the log. */
  readonly lineIndex: number;
  /** The time of the entry, or NaN if the log has no timestamps. */
  readonly timeMs: number;
}

/** These limits keep the patterns fast on a malformed log. */
const MAX_LINE_LENGTH = 1000;
const MAX_ENTRY_LENGTH = 8000;

const STACK_FRAME = /^\s+(?:at \S|\.\.\. \d+ )/;
export const EXCEPTION_LINE =
  /^(?:Caused by: |Exception in thread "[^"]*" )?((?:[a-z]\w*\.)+[\w$]*(?:Exception|Error)\b.*)/;
const isContinuation = (line: string): boolean => EXCEPTION_LINE.test(line) && !line.startsWith('Exception in thread');
/** Matches lines that quote settings or clients' paths, and so can contain any text. */
const QUOTES_USER_TEXT = /Got user-level KeeperException|environment:[\w.]+=/;

export function splitEntries(lines: readonly LogInput[]): LogEntry[] {
  const entries: { text: string; lineIndex: number; timeMs: number }[] = [];
  for (const [lineIndex, { line, time }] of lines.entries()) {
    if (STACK_FRAME.test(line)) continue;
    const text = line.slice(0, MAX_LINE_LENGTH).trimEnd();
    if (QUOTES_USER_TEXT.test(text)) continue;
    const last = entries.at(-1);
    const timeMs = time === undefined ? (last?.timeMs ?? NaN) : Date.parse(time);
    // Java prints an OutOfMemoryError without a preceding message, so an exception after a pause starts a new entry.
    const followsPause = last !== undefined && timeMs - last.timeMs > 1000;
    if (!last || followsPause || !isContinuation(text)) entries.push({ text, lineIndex, timeMs });
    else if (last.text.length < MAX_ENTRY_LENGTH) last.text += `\n${text}`;
  }
  return entries;
}

/** A standalone server logs "Using checkIntervalMs" when it is ready, and so does a leader. */
const SERVING_LINE =
  /Peer state changed: \w+ - broadcast|Learner received UPTODATE|Have quorum of supporters|Using checkIntervalMs=/;
const SESSION_LINE = /Committing global session|Established session 0x/;
const ELECTION_LINE = /(?<!set to) LOOKING(?: \(org\.apache\..*)?$|Notification time out|Peer state changed: looking/;
const EXIT_LINE =
  /exiting abnormally|Exiting JVM with code|Severe unrecoverable error|^Exception in thread "main"|Could not create the Java Virtual Machine|-XX:OnOutOfMemoryError="|insufficient memory for the Java/;

export const showsServing = ({ text }: LogEntry): boolean => SERVING_LINE.test(text);
export const showsExit = ({ text }: LogEntry): boolean => EXIT_LINE.test(text);
export const showsElection = ({ text }: LogEntry): boolean => ELECTION_LINE.test(text);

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
  const last = entries.findLast(
    (entry) => showsServing(entry) || showsElection(entry) || showsExit(entry) || isStart(entry),
  );
  if (!last || SCRIPT_START_LINE.test(last.text)) {
    // The end of a long log may show nothing but client activity.
    const laterEntries = entries.slice(last ? entries.lastIndexOf(last) : 0);
    return laterEntries.some(({ text }) => SESSION_LINE.test(text)) ? 'serving' : undefined;
  }
  if (showsServing(last)) return 'serving';
  if (!showsExit(last)) return 'not-serving';
  const sinceExitMs = (entries.at(-1)?.timeMs ?? NaN) - last.timeMs;
  return sinceExitMs > MAX_EXIT_MS ? undefined : 'stopped';
}
