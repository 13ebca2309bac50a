/** Looks up a message and its exceptions in the catalog. Pure. */
import type { Suggestion } from '../../../runtime/text/suggestion.js';
import type { LogEntry } from '../entries.js';
import { NO_EXCEPTION, type ExceptionRow, type MessageRow, type Nature, type Template } from './row.js';
import { EXCEPTION_ROWS, MESSAGE_ROWS } from './tables.js';
import { INLINE_EXCEPTION, matchParts, splitTemplate, TemplateIndex, type TemplateMatch } from './template-index.js';

export type { Nature };

export interface Classification {
  readonly family: string;
  readonly nature: Nature;
  /** The message as in the source, with `{}` for its values. For an unknown message, this is its known exception. */
  readonly template: string;
  /** The text that completes "member 1: ...". */
  readonly explanation: string;
  /** What to do. Every cause has a fix, and nothing else has one. */
  readonly fix?: Suggestion;
}

/** A row that applies, with the template of the exception that it matched, if any. */
interface Candidate {
  readonly row: MessageRow | ExceptionRow;
  readonly exception?: Template;
}

interface Indexes {
  readonly messages: TemplateIndex<MessageRow>;
  readonly exceptions: TemplateIndex<ExceptionRow>;
}

/** Matches what ZooKeeper's rate-limited logger and the scripts of images put before a message. */
const MESSAGE_PREFIX = /^(?:\[\d+ times\] )?Message: ?|^=+> /;
/** Matches the name of a thread, which an unusual layout leaves in the message. */
const THREAD_PREFIX = /^\[\S+\] /;
const EXCEPTION_CLASS = /^(?:\w+[.$])*(?<name>(?:DB::)?\w*(?:Exception|Error))(?:: |$)/;
/** An exception repeats the text of the one that it wraps. Real ones have only a few such levels. */
const MAX_WRAPPED_EXCEPTIONS = 8;

let indexes: Indexes | undefined;

/**
 * Returns what a message means, or undefined if the catalog does not know. A message that is usually harmless is
 * unknown if it has an exception that its rows do not list.
 */
export function classify(entry: Pick<LogEntry, 'message' | 'logger' | 'exceptions'>): Classification | undefined {
  indexes ??= buildIndexes();
  const message = collapseSpaces(entry.message).replace(MESSAGE_PREFIX, '');
  const known = indexes.messages.find(message) ?? indexes.messages.find(message.replace(THREAD_PREFIX, ''));
  const chain = [...findInlineException(message, known), ...entry.exceptions].map(listForms);
  const rows = (known?.values ?? []).filter(({ logger }) => logger === undefined || entry.logger.endsWith(logger));
  const root = chain.at(-1) ?? [];
  const candidate =
    findRestrictedRow(rows, root) ?? preferCause([...findGeneralRow(rows, root), ...findByException(indexes, chain)]);
  if (!candidate) return undefined;
  const { row, exception = '{}' } = candidate;
  const template = known?.template.replace(INLINE_EXCEPTION, () => exception) ?? exception;
  const { family, nature, explanation, fix } = row;
  return { family, nature, template, explanation, ...(fix !== undefined && { fix }) };
}

/** Some versions have two spaces in a message, and pasted logs lose them. */
const collapseSpaces = (text: string): string => text.trim().replace(/ {2,}/g, ' ');

function buildIndexes(): Indexes {
  return {
    messages: new TemplateIndex(MESSAGE_ROWS.flatMap((row) => row.messages.map((text) => [text, row] as const))),
    exceptions: new TemplateIndex(EXCEPTION_ROWS.flatMap((row) => row.exceptions.map((text) => [text, row] as const))),
  };
}

/** Returns the exception that a message ends with or consists of, if any. */
function findInlineException(message: string, known: TemplateMatch<MessageRow> | undefined): string[] {
  if (known) return known.template.endsWith(INLINE_EXCEPTION) ? [known.rest] : [];
  return EXCEPTION_CLASS.test(message) ? [message] : [];
}

/**
 * Returns the texts that a template may match, from the innermost to the outermost. For `java.io.IOException: text`,
 * these are `text` and `IOException: text`.
 */
function listForms(exception: string): string[] {
  const forms: string[] = [];
  let text = collapseSpaces(exception);
  while (forms.length < MAX_WRAPPED_EXCEPTIONS) {
    const found = EXCEPTION_CLASS.exec(text);
    if (!found) break;
    const name = found.groups?.['name'] ?? '';
    text = text.slice(found[0].length);
    forms.unshift(text === '' ? name : `${name}: ${text}`);
  }
  return text === '' ? forms : [text, ...forms];
}

function findRestrictedRow(rows: readonly MessageRow[], root: readonly string[]): Candidate | undefined {
  for (const row of rows) {
    const exception = row.exceptions?.find((expected) => matchesException(expected, root));
    if (exception instanceof RegExp || exception === NO_EXCEPTION) return { row };
    if (exception !== undefined) return { row, exception };
  }
  return undefined;
}

function matchesException(expected: Template | RegExp, forms: readonly string[]): boolean {
  if (expected instanceof RegExp) return forms.some((form) => expected.test(form));
  if (expected === NO_EXCEPTION) return forms.length === 0;
  const parts = splitTemplate(expected);
  return forms.some((form) => matchParts(parts, form) !== undefined);
}

function findGeneralRow(rows: readonly MessageRow[], root: readonly string[]): Candidate[] {
  const allowsRoot = ({ nature }: MessageRow): boolean =>
    root.length === 0 || nature === 'symptom' || nature === 'cause';
  return rows.filter((row) => row.exceptions === undefined && allowsRoot(row)).map((row) => ({ row }));
}

/** Returns the rows of the known exceptions in a chain, starting with the root. */
function findByException({ exceptions }: Indexes, chain: readonly (readonly string[])[]): Candidate[] {
  return chain
    .toReversed()
    .flat()
    .flatMap((form) => {
      const found = exceptions.find(form);
      return found ? found.values.map((row) => ({ row, exception: found.template })) : [];
    });
}

const preferCause = (candidates: readonly Candidate[]): Candidate | undefined =>
  candidates.find(({ row }) => row.nature === 'cause') ?? candidates[0];
