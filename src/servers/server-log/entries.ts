/** Splits a log into entries: messages with their exceptions. Pure. */
import { truncateOutput } from '../../runtime/text/application-secrets.js';
import type { SecretRule } from '../../runtime/text/redact.js';
import { parseLineFields } from './line-fields.js';

export interface LogInput {
  readonly line: string;
  /** The time of the line, in ISO 8601 format. */
  readonly time?: string;
}

export interface LogEntry {
  /**
   * What the patterns search: the whole line, and each of its exceptions on a line of its own, without stack frames. It
   * is empty if the line quotes settings or clients' paths, which can contain any text.
   */
  readonly text: string;
  /** The index of its first line in the log. */
  readonly lineIndex: number;
  /** The time of the entry, or NaN if the log has no timestamps. */
  readonly timeMs: number;
  /** The level, such as `WARN`. It is empty if the line has none, and so are the logger and the thread. */
  readonly level: string;
  readonly logger: string;
  readonly thread: string;
  /** The line without its time, level, logger and thread. */
  readonly message: string;
  /** The class and the text of each exception. The root cause comes last. */
  readonly exceptions: readonly string[];
  /** What quotes omit, such as the values of the container's secret variables. Patterns need the original text. */
  readonly secrets?: readonly SecretRule[];
}

interface OpenEntry extends LogEntry {
  text: string;
  readonly exceptions: string[];
}

/** These limits keep the patterns fast on a malformed log. */
const MAX_LINE_LENGTH = 1000;
const MAX_ENTRY_LENGTH = 8000;
/** Java prints an OutOfMemoryError without a preceding message, so an exception after a pause starts a new entry. */
const MAX_EXCEPTION_DELAY_MS = 1000;

/**
 * Matches a frame of a Java stack trace. Syslog writes a tab as `#011`, Dropwizard starts each line of a stack trace
 * with `! `, and pasted text may have no indentation.
 */
const STACK_FRAME = /^(?:\s+at \S|(?:#011|! )?at \S+\(|(?:\s*|#011|! )\.\.\. \d+ )/;
const PYTHON_TRACEBACK = /^Traceback \(most recent call last\)/;
const EXCEPTION_LINE =
  /^(?:! )?(?:Caused by: |Exception in thread "[^"]*" )?((?:[a-z]\w*\.)*[A-Z][\w$]*(?:Exception|Error)\b.*|kazoo\.exceptions\..*)/;
const QUOTES_USER_TEXT = /Got user-level KeeperException|environment:[\w.]+=/;

export function splitEntries(lines: readonly LogInput[], secrets?: LogEntry['secrets']): LogEntry[] {
  const entries: OpenEntry[] = [];
  let isInTraceback = false;
  for (const [lineIndex, { line, time }] of lines.entries()) {
    isInTraceback = PYTHON_TRACEBACK.test(line) || (isInTraceback && line.startsWith(' '));
    if (isInTraceback || STACK_FRAME.test(line)) continue;
    const shortened = truncateOutput(line.trimStart(), MAX_LINE_LENGTH, secrets);
    const text = shortened.trimEnd();
    if (text === '') continue;
    const last = entries.at(-1);
    const timeMs = time === undefined ? (last?.timeMs ?? NaN) : Date.parse(time);
    // A space at the end of an exception can be the very mistake that it reports.
    const exception = EXCEPTION_LINE.exec(shortened)?.[1];
    if (exception === undefined) entries.push(readMessage(text, lineIndex, timeMs));
    else if (last && continuesEntry(last, text, timeMs)) addException(last, text, exception);
    else entries.push({ ...NO_FIELDS, text, lineIndex, timeMs, message: text, exceptions: [exception] });
  }
  return secrets?.length ? entries.map((entry) => ({ ...entry, secrets })) : entries;
}

const NO_FIELDS = { level: '', logger: '', thread: '' };

function readMessage(line: string, lineIndex: number, timeMs: number): OpenEntry {
  const { level, logger, thread, message } = parseLineFields(line) ?? { ...NO_FIELDS, message: line };
  const text = QUOTES_USER_TEXT.test(line) ? '' : line;
  return { text, lineIndex, timeMs, level, logger, thread, message, exceptions: [] };
}

function continuesEntry(entry: LogEntry, exceptionLine: string, timeMs: number): boolean {
  if (exceptionLine.startsWith('Exception in thread') || entry.text === '') return false;
  return !(timeMs - entry.timeMs > MAX_EXCEPTION_DELAY_MS);
}

function addException(entry: OpenEntry, line: string, exception: string): void {
  if (entry.text.length >= MAX_ENTRY_LENGTH) return;
  entry.text += `\n${line}`;
  entry.exceptions.push(exception);
}
