/** Converts the JSON layouts of logback, log4j, Python and ClickHouse Keeper to ZooKeeper's own layout. Pure. */
import { findTimestamp, normalizeLevel } from './any-layout.js';

type JsonRecord = Readonly<Record<string, unknown>>;

/** The names that the layouts use for each field. */
const KEYS = {
  message: ['message', 'msg', 'formattedMessage', 'short_message'],
  level: ['level', 'log.level', 'severity', 'levelname', 'level_name', 'loglevel'],
  logger: ['logger_name', 'loggerName', 'logger', 'log.logger', 'class', 'category', 'name'],
  thread: ['thread_name', 'threadName', 'thread', 'process.thread.name'],
  time: ['@timestamp', 'timestamp', 'time', 'ts', 'date', 'asctime', 'timeMillis', 'date_time'],
  exception: ['stack_trace', 'stackTrace', 'stacktrace', 'error.stack_trace', 'exception', 'thrown', 'throwable'],
  exceptionClass: ['name', 'className', 'exception_class'],
  exceptionMessage: ['message', 'exception_message'],
} as const;

/** A time in seconds since 1970 is below this number, and one in milliseconds is above it. */
const MAX_EPOCH_SECONDS = 1e11;

const isRecord = (value: unknown): value is JsonRecord => typeof value === 'object' && value !== null;

const valueOf = (record: JsonRecord, field: keyof typeof KEYS): unknown =>
  KEYS[field].map((key) => record[key]).find((value) => value !== undefined && value !== null);

function textOf(record: JsonRecord, field: keyof typeof KEYS): string | undefined {
  const value = valueOf(record, field);
  return typeof value === 'string' ? value : undefined;
}

/** Returns the object in a line, or undefined if the line is not a JSON object. */
export function parseJsonLine(line: string): JsonRecord | undefined {
  if (!line.startsWith('{')) return undefined;
  try {
    return JSON.parse(line) as JsonRecord;
  } catch {
    return undefined;
  }
}

/** Returns the lines of a message in JSON, with those of its stack trace. Any other line is returned unchanged. */
export function toPlainLines(line: string): string[] {
  const record = parseJsonLine(line);
  const message = record && textOf(record, 'message');
  if (record === undefined || message === undefined) return [line];
  const lines = [`${formatHeader(record)}${message}`, ...formatException(valueOf(record, 'exception'))];
  return lines.flatMap((text) => text.trimEnd().split(/\r?\n/));
}

function formatHeader(record: JsonRecord): string {
  const level = textOf(record, 'level');
  if (level === undefined) return '';
  const thread = textOf(record, 'thread') ?? '';
  const logger = textOf(record, 'logger')?.replace(/[^\w.$]/g, '');
  const origin = logger ? `${thread}:${logger}@0` : thread;
  return `${formatTime(record)} - ${normalizeLevel(level)} [${origin}] - `;
}

function formatTime(record: JsonRecord): string {
  const { instant } = record;
  const value = isRecord(instant)
    ? Number(instant['epochSecond']) + Number(instant['nanoOfSecond']) / 1e9
    : valueOf(record, 'time');
  const epoch = Number(value);
  if (Number.isNaN(epoch)) return typeof value === 'string' ? findTimestamp(value) : '';
  const date = new Date(epoch < MAX_EPOCH_SECONDS ? epoch * 1000 : epoch);
  return Number.isNaN(date.getTime()) ? '' : date.toISOString();
}

/** Formats an exception and its causes as Java prints them. */
function formatException(exception: unknown, prefix = ''): string[] {
  if (typeof exception === 'string') return [exception];
  if (!isRecord(exception)) return [];
  const trace = textOf(exception, 'exception');
  if (trace !== undefined) return [trace];
  const parts = [textOf(exception, 'exceptionClass'), textOf(exception, 'exceptionMessage')].filter(Boolean);
  return [`${prefix}${parts.join(': ')}`, ...formatException(exception['cause'], 'Caused by: ')];
}
