/** Decides whether an entry belongs to a client of ZooKeeper, and looks it up in the tables. Pure. */
import type { Classification } from '../server-log/catalog/index.js';
import type { LogEntry } from '../server-log/index.js';
import { findSystemError, OTHER_CLIENT_CONNECTED } from './system-errors.js';
import { APPLICATION_ROWS } from './tables/applications.js';
import { CONNECTION_CAUSES, CONNECTION_FAILURES } from './tables/connection.js';
import { HARMLESS_ROWS } from './tables/harmless.js';
import { CALLBACK_ROW, REQUEST_ROWS } from './tables/requests.js';
import type { ClientRow, TableRow, Template } from './tables/row.js';
import { SASL_ROWS, TLS_ROWS } from './tables/security.js';

export interface RowMatch {
  readonly row: ClientRow;
  readonly template: Template;
  /** The message or the exception that has matched. */
  readonly line: string;
  /** The value of `{number}`, or NaN. */
  readonly value: number;
}

interface Pattern {
  readonly row: ClientRow;
  readonly template: Template;
  readonly regex: RegExp;
}

const withScope = (scope: ClientRow['scope'], rows: readonly TableRow[]): ClientRow[] =>
  rows.map((row) => ({ ...row, scope }));

/** The first row that matches applies, so causes come before the failures that they lead to. */
export const CLIENT_ROWS: readonly ClientRow[] = [
  ...withScope('request', [...HARMLESS_ROWS, ...APPLICATION_ROWS]),
  ...withScope('connection', [...TLS_ROWS, ...SASL_ROWS, ...CONNECTION_CAUSES]),
  ...withScope(
    'request',
    REQUEST_ROWS.filter(({ nature }) => nature === 'cause'),
  ),
  ...withScope('connection', CONNECTION_FAILURES),
  ...withScope('request', [...REQUEST_ROWS.filter(({ nature }) => nature !== 'cause'), CALLBACK_ROW]),
];

const PLACEHOLDER = /(\{\w*\})/;
const PLACEHOLDER_SOURCES: Readonly<Record<string, string>> = {
  '{}': '.{0,200}?',
  '{number}': String.raw`(-?\d{1,12})`,
  '{end}': String.raw`(?![^\s,])`,
};

const toSource = (template: Template): string =>
  template
    .split(PLACEHOLDER)
    .map((part) => PLACEHOLDER_SOURCES[part] ?? RegExp.escape(part))
    .join('');

const PATTERNS: readonly Pattern[] = CLIENT_ROWS.flatMap((row) =>
  [...(row.messages ?? []), ...(row.errors ?? [])].map((template) => ({
    row,
    template,
    regex: new RegExp(toSource(template)),
  })),
);
const ANY_PATTERN = new RegExp(PATTERNS.map(({ regex }) => regex.source).join('|'));
const CLIENT_MESSAGE = new RegExp(CLIENT_ROWS.flatMap(({ messages = [] }) => messages.map(toSource)).join('|'));

/** Matches the loggers, threads, frames and routine messages of the client libraries. A server has none of them. */
const CLIENT_LIBRARY =
  /\bClientCnxn|-(?:Send|Event)Thread\b|ZooKeeperSaslClient|StaticHostProvider|\b(?:org\.apache|com\.netflix)\.curator\.(?!test\.)|\bCurator(?:Framework|-)|\bConnectionState(?:Manager)?\b|\bkazoo[./\\]|I0Itec\.zkclient|kafka\.zookeeper\.|\[ZooKeeperClient|Initiating client connection, connectString|Opening socket connection to server|Session establishment complete|Session 0x\w+ for server|Zookeeper (?:connection established|session \w+, state)|Connection dropped: |, use_ssl: |WatchedEvent state:/;
/** Matches the classes and threads that a client has, but that may also appear in the log of a server. */
const SHARED_LIBRARY = /\borg\.apache\.zookeeper\.(?!server\.)|\bo\.a\.z\.(?!s\.)|zookeeper\.Login/;
/** kazoo's warnings without a layout have no other sign of their origin. */
const BARE_KAZOO_MESSAGE = /^(?:Session has expired|Transition to CONNECTING)$/;

/** Returns whether only a client library can have written the entry, even in the process of a server. */
export const isFromClientLibrary = (entry: Pick<LogEntry, 'text'>): boolean => CLIENT_LIBRARY.test(entry.text);

/** Returns whether an entry of an application's log is about ZooKeeper. */
export const isClientEntry = (entry: Pick<LogEntry, 'text' | 'message'>): boolean =>
  isFromClientLibrary(entry) ||
  CLIENT_MESSAGE.test(entry.text) ||
  SHARED_LIBRARY.test(entry.text) ||
  BARE_KAZOO_MESSAGE.test(entry.message) ||
  OTHER_CLIENT_CONNECTED.test(entry.text) ||
  findSystemError(entry.text) !== undefined;

/** Returns whether an application's log has entries about ZooKeeper. */
export const isClientLog = (entries: readonly LogEntry[]): boolean => entries.some(isClientEntry);

/** Returns the first row that matches an entry of a client. */
export const matchRow = (entry: LogEntry): RowMatch | undefined => matchTemplate(entry) ?? matchSystemError(entry);

function matchSystemError({ text, message, exceptions }: LogEntry): RowMatch | undefined {
  const error = findSystemError(text);
  const row = CLIENT_ROWS.find(({ family }) => family === error?.family);
  return error && row && { row, template: error.wording, line: exceptions.at(-1) ?? message, value: NaN };
}

function matchTemplate(entry: LogEntry): RowMatch | undefined {
  if (!ANY_PATTERN.test(entry.text)) return undefined;
  // The root cause is the most precise line.
  const lines = [...entry.exceptions.toReversed(), entry.message];
  for (const { row, template, regex } of PATTERNS) {
    // In a filtered or pasted log, the exception of the failure that follows can end up with this message.
    if (row.family === 'no-sasl' && entry.exceptions.length > 0) continue;
    const line = lines.find((candidate) => regex.test(candidate));
    if (line === undefined) continue;
    const value = Number(regex.exec(line)?.[1]);
    if (Number.isNaN(value) || (row.accepts?.(value) ?? true)) return { row, template, line, value };
  }
  return undefined;
}

/** Returns what an entry means, or undefined if it is unknown or not about ZooKeeper. */
export function classifyClientEntry(entry: LogEntry): Classification | undefined {
  const match = isClientEntry(entry) ? matchRow(entry) : undefined;
  if (!match) return undefined;
  const { family, nature, explanation, fix } = match.row;
  const template = match.template.replace('{number}', '{}').replace('{end}', '');
  return { family, nature, template, explanation, ...(nature === 'cause' && fix !== undefined && { fix }) };
}
