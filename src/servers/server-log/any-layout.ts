/**
 * Splits a line of an unknown layout into its fields. Layouts differ in the order of their fields, but they all put the
 * level near the start and the message last. Pure.
 */

export interface LayoutFields {
  /** The timestamp in ISO 8601 or log4j's format, or an empty string if the layout has none. */
  readonly timestamp: string;
  /** The level, by the name that log4j has for it. */
  readonly level: string;
  /** The name of the thread, or an empty string if the layout has none, like Confluent's. */
  readonly thread: string;
  /** The class that logged the line, in full or abbreviated. */
  readonly logger: string;
  readonly message: string;
}

const LEVEL = /(?<![\w/=])(TRACE|DEBUG|INFO|WARN(?:ING)?|ERROR|SEVERE|CRITICAL|FATAL)(?![\w=])\s*\]?/;
/** Only this much of a line is searched for fields, which keeps the patterns fast on a malformed log. */
const MAX_HEADER_LENGTH = 400;
/** A header has at most this many words before its level, such as a month or the name of the program. */
const MAX_LEADING_WORDS = 3;

const BRACKETS = String.raw`\[(?:[^[\]]|\[[^[\]]*\])*\]|\((?:[^()]|\([^()]*\))*\)`;
const ALL_BRACKETS = new RegExp(BRACKETS, 'g');
const WORD = /[A-Za-z][\w.$-]+/g;
const DATE_AND_TIME = /(\d{4})[-/.](\d\d)[-/.](\d\d)([T ]\d\d:\d\d:\d\d(?:[.,]\d{1,9})?(?:Z|[+-]\d\d:?\d\d)?)/;

/** Matches a Java class with its package, or one of kazoo's loggers. An exception's name belongs to the message. */
const QUALIFIED_LOGGER = String.raw`(?:[a-z]\w{0,63}\.){1,15}[A-Z][\w$]*(?<!Exception|Error)\b|kazoo(?:\.\w+)+`;
const SIMPLE_LOGGER = String.raw`[A-Z][\w$]+(?<!Exception|Error)(?=[:@]\d| +- )|(?:[A-Z][a-z]+){2,}(?<!Exception|Error)(?=: )`;
const ANY_QUALIFIED_LOGGER = new RegExp(QUALIFIED_LOGGER);
const LOGGER_IN_BRACKETS = /([A-Z][\w$]{1,200})[@:]\d+\]/;

/** Matches one field between the level and the message. */
const FIELD = new RegExp(
  [
    String.raw`(?<brackets>${BRACKETS})`,
    String.raw`(?<logger>${QUALIFIED_LOGGER}|${SIMPLE_LOGGER})(?:\.\w+(?=\())?(?:[:@] ?\d+\b)?`,
    // A date, a time, or a process id
    String.raw`\d[\d.,/TZ+-]*[:-]\d[\d:.,/TZ+-]*(?=\s)|\d+(?= +-)`,
    String.raw`[\s:|]+|-+(?=[\s[])|=+>`,
  ].join('|'),
  'y',
);

const LEVEL_NAMES: Readonly<Record<string, string>> = {
  WARNING: 'WARN',
  SEVERE: 'ERROR',
  CRITICAL: 'FATAL',
  INFORMATION: 'INFO',
};

/** Returns the name that log4j has for a level. */
export function normalizeLevel(level: string): string {
  const name = level.toUpperCase();
  return LEVEL_NAMES[name] ?? name;
}

/** Returns the first date and time in a text as an ISO 8601 timestamp, or an empty string. */
export function findTimestamp(text: string): string {
  const [, year, month, day, clock] = DATE_AND_TIME.exec(text) ?? [];
  return year === undefined ? '' : `${year}-${month}-${day}${clock}`;
}

/** Returns undefined if the line does not start with a header that has a level. */
export function parseAnyLayout(line: string): LayoutFields | undefined {
  const start = line.slice(0, MAX_HEADER_LENGTH);
  const level = LEVEL.exec(start);
  if (level === null) return undefined;
  const leadingWords = line.slice(0, level.index).replace(ALL_BRACKETS, '').match(WORD) ?? [];
  if (leadingWords.length > MAX_LEADING_WORDS) return undefined;
  const { end, logger } = readFields(start, level.index + level[0].length);
  const header = line.slice(0, end);
  return {
    timestamp: findTimestamp(header),
    level: normalizeLevel(level[1] ?? ''),
    thread: '',
    logger: logger ?? ANY_QUALIFIED_LOGGER.exec(header)?.[0] ?? LOGGER_IN_BRACKETS.exec(header)?.[1] ?? '',
    message: line.slice(end),
  };
}

/** Skips the fields after the level, and returns where the message starts. */
function readFields(line: string, start: number): { readonly end: number; readonly logger: string | undefined } {
  let end = start;
  let logger: string | undefined;
  FIELD.lastIndex = start;
  for (let field = FIELD.exec(line); field !== null; field = FIELD.exec(line)) {
    const name = field.groups?.['logger'];
    if (name !== undefined && logger !== undefined) break;
    logger ??= name;
    end = FIELD.lastIndex;
  }
  return { end, logger };
}
