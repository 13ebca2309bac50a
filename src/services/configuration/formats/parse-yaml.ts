/**
 * Parses a configuration in a YAML file for `config apply` and `diff`. Nested mappings, dots and slashes all separate
 * the parts of a key. A value is the text as written (`010` stays `010`). The YAML library is loaded on first use.
 */
import type * as Yaml from 'yaml';
import { messageOf } from '../../../errors.js';
import { decodeText, splitLines } from '../../../runtime/text/decode-text.js';
import { findEncodingProblem } from '../../../runtime/text/encoding-problems.js';
import {
  checkStructure,
  NO_SPACE_AFTER_COLON,
  NO_SPACE_AFTER_DASH,
  detectOtherFormat,
  findSyntaxError,
  withoutQuotedText,
  invalidFileError,
} from '../../../runtime/text/yaml-problems.js';
import { appOf } from '../store/keys.js';
import {
  checkApplicationName,
  LONE_SURROGATE_PROBLEM,
  MAX_KEYS,
  type ConfigurationFile,
} from './configuration-file.js';
import { collectKeys } from './key-collector.js';
import { COLON_IN_NAME, findAmbiguities, nameWithoutSpace, type AmbiguousText } from './missing-spaces.js';
import { checkYamlSize, withoutStackTraces } from './size-limits.js';
import { joinDocuments, problemOfName } from './spring-documents.js';
import { flattenDocument, SECRET, TOO_MANY_KEYS, type FlatDocument, type FlattenContext } from './yaml-entries.js';
import { countCopiedNodes } from './yaml-copies.js';
import { EXPLICIT_FLOAT, readTypedScalar, TypedScalar } from './yaml-scalars.js';

interface ParseOptions {
  /** The application that all keys of the file belong to. If absent, the top level names the applications. */
  readonly app?: string;
  /** Whether Spring's rules do not apply, even with an application. */
  readonly isPlain?: boolean;
  readonly skipsConditional?: boolean;
  /** Whether the text is JSON, in which every number is one, even `1.10`. */
  readonly isJson?: boolean;
}

export const SECRET_TAG = '!secret';
/** A key needs two nodes, and a merged key may be overridden. */
const MAX_COPIED_NODES = 10 * MAX_KEYS;
const BINARY_TAG = 'tag:yaml.org,2002:binary';

/**
 * Parses a file. Lists become numbered keys such as `hosts[0]`, as in Spring. Rejects with `usage` and lists all
 * problems by line or key. Errors never contain values.
 */
export async function parseYaml(
  bytes: Buffer,
  source: string,
  { app, isPlain = false, skipsConditional = false, isJson = false }: ParseOptions = {},
): Promise<ConfigurationFile> {
  checkApplicationName(app);
  const isSpring = app !== undefined && !isPlain;
  const text = splitLines(decodeText(bytes)).join('\n');
  const otherFormat = detectOtherFormat(text);
  if (otherFormat !== undefined)
    throw invalidFileError(source, [
      `it is a ${otherFormat} file: write the keys as YAML, or pass --format properties or --format dotenv`,
    ]);
  const yaml = await import('yaml');
  checkYamlSize(yaml, text, source);
  const lines = new yaml.LineCounter();
  const options = createParserOptions(lines);
  const totals = { count: 0, listCount: 0, size: 0, nameLength: 0, copiedNodes: 0 };
  const context: ParseContext = {
    yaml,
    text,
    lines,
    source,
    app,
    isSpring,
    isJson,
    mayBeSkipped: isSpring && skipsConditional,
    ambiguousTexts: [],
    warnings: [],
    totals,
  };
  const parsed = withoutStackTraces(() =>
    isSpring ? yaml.parseAllDocuments(text, options) : [yaml.parseDocument(text, options)],
  );
  const documents = Array.from(parsed).flatMap((document) => readDocument(document, context) ?? []);
  const [first] = documents;
  if (!first) throw invalidFileError(source, [`line 1: ${NO_MAPPING}`], text);
  const keys = isSpring
    ? joinDocuments(documents, source, { app, skipsConditional })
    : { ...collectKeys(first.entries), apps: first.apps, lists: first.lists, collections: first.collections };
  const ambiguities = findAmbiguities(keys.values, context.ambiguousTexts);
  // At the top level, a colon without a space is certainly a mistake, because an application has keys rather than a
  // value.
  const atTopLevel = ambiguities.find(({ key }) => key === appOf(key));
  if (atTopLevel) throw invalidFileError(source, [`line ${atTopLevel.line}: ${NO_SPACE_AFTER_COLON}`]);
  return { ...keys, warnings: [...context.warnings, ...keys.warnings], ambiguities };
}

function createParserOptions(lineCounter: Yaml.LineCounter): Parameters<typeof Yaml.parseDocument>[1] {
  return {
    schema: 'failsafe',
    merge: true,
    uniqueKeys: false,
    lineCounter,
    prettyErrors: false,
    logLevel: 'error',
    customTags: [
      EXPLICIT_FLOAT,
      { tag: SECRET_TAG, resolve: () => SECRET },
      {
        tag: BINARY_TAG,
        resolve: (encoded: string, onError: (message: string) => void) =>
          decodeBase64(encoded) ?? onError('not valid base64'),
      },
    ],
  };
}

const NO_MAPPING = 'the file must be a mapping of applications to their keys, such as "myapp: {port: 8080}"';

const USE_APP = [
  'If these are the documents of a Spring application, pass --app NAME',
  'If one of them has a condition such as "!dev", also pass --skip-conditional',
];

interface ParseContext extends FlattenContext {
  readonly text: string;
  readonly isJson: boolean;
  /** Whether a document with a condition is skipped, so that its encoding does not matter. */
  readonly mayBeSkipped: boolean;
  /** The ambiguous texts of all documents read so far. */
  readonly ambiguousTexts: AmbiguousText[];
}

/** Checks and flattens one document. Returns undefined if it is empty. */
function readDocument(document: Yaml.Document.Parsed, context: ParseContext): FlatDocument | undefined {
  const { yaml, text, lines, source, isSpring, mayBeSkipped } = context;
  const problems: string[] = [];
  const reportTo =
    (list: string[]): ReportAtOffset =>
    (offset, description) =>
      void list.push(`line ${lines.linePos(offset).line}: ${description}`);
  const report = reportTo(problems);
  if (!checkStructure(yaml, document, report)) throw invalidFileError(source, problems.slice(-1));
  const syntaxError = findSyntaxError(yaml, document);
  if (syntaxError) {
    problems.length = 0;
    report(...syntaxError);
    const error = invalidFileError(source, problems, text);
    const mayBeSpring = context.app === undefined && document.errors.some(({ code }) => code === 'MULTIPLE_DOCS');
    throw mayBeSpring ? error.with({ suggestions: USE_APP }) : error;
  }
  for (const { message, pos } of document.errors) report(pos[0], withoutQuotedText(message));
  for (const { pos } of document.warnings) report(pos[0], 'unknown tag: use !!binary or !secret');
  const encodingProblems: string[] = [];
  const reportEncoding = mayBeSkipped ? reportTo(encodingProblems) : report;
  yaml.visit(document, {
    Pair(_, pair) {
      // Such a key cannot be flattened.
      if (mayBeSkipped && !checkEncoding(pair.key as SourceNode, text, reportEncoding)) return yaml.visit.REMOVE;
      checkPair(pair, context, report);
      return undefined;
    },
    Scalar(role, node) {
      checkEncoding(node, text, reportEncoding);
      checkScalar(node, role, context, report);
      if (role !== 'key') node.value = readTypedScalar(node, context.isJson) ?? node.value;
    },
  });
  if (problems.length > 0) throw invalidFileError(source, problems, text);
  context.totals.copiedNodes += countCopiedNodes(yaml, document.contents);
  if (context.totals.copiedNodes === Infinity)
    throw invalidFileError(source, ['a merged mapping or a key contains itself']);
  if (context.totals.copiedNodes > MAX_COPIED_NODES) throw invalidFileError(source, [TOO_MANY_KEYS]);
  const content = contentOf(() => document.toJS({ mapAsMap: true, maxAliasCount: -1 }) as unknown, source);
  if (!content || (content instanceof TypedScalar && content.type === 'null')) return undefined;
  const { line } = lines.linePos(isSpring ? document.range[0] : 0);
  if (!(content instanceof Map)) throw invalidFileError(source, [`line ${line}: ${NO_MAPPING}`], text);
  return { ...flattenDocument({ value: content, node: document.contents, line }, context), encodingProblems };
}

type ReportAtOffset = (offset: number, description: string) => void;

function checkPair({ key, value }: Yaml.Pair, context: ParseContext, report: ReportAtOffset): void {
  const { yaml, lines, isSpring, warnings } = context;
  const { source: name = '', range } = key as SourceNode;
  const offset = range?.[0] ?? 0;
  // In `{a:1}`, the whole text is a key without a value.
  if (value === null) report(offset, /:\S/.test(name) ? NO_SPACE_AFTER_COLON : NO_VALUE);
  if (isSpring) {
    const problem = yaml.isCollection(key) ? 'put a key with brackets in quotes' : problemOfName(name);
    if (problem) report(offset, problem);
  } else if (yaml.isCollection(key)) {
    warnings.push(
      `line ${lines.linePos(offset).line}: the key is stored without its brackets: put it in quotes to keep them`,
    );
  }
}

/** Checks a key or a value for likely typing errors. In a Spring file, it also replaces a missing value with "". */
function checkScalar(
  node: Yaml.Scalar,
  role: number | string | null,
  context: ParseContext,
  report: ReportAtOffset,
): void {
  const { text, lines, isSpring, ambiguousTexts } = context;
  const { type, tag, source: written = '', range } = node;
  if (!range) return;
  const [start] = range;
  if (!written.isWellFormed()) report(start, LONE_SURROGATE_PROBLEM);
  if (type !== 'PLAIN') return;
  if (role === 'key') {
    if (COLON_IN_NAME.test(written)) ambiguousTexts.push({ line: lines.linePos(start).line, text: written, names: [] });
    return;
  }
  const startedLines = linesStartedBy(text, range);
  for (const { at, line } of startedLines) {
    if (UNUSUAL_COLON.test(line)) report(at, NO_SPACE_AFTER_COLON);
  }
  const first = startedLines.find(({ line }) => nameWithoutSpace(line) !== undefined);
  // A list item such as `host:80` is far more often an address than a key with a missing space.
  if (first && (role === 'value' || first.at > start)) {
    const names = startedLines.flatMap(({ line }) => nameWithoutSpace(line) ?? []);
    ambiguousTexts.push({ line: lines.linePos(first.at).line, text: written, names });
  }
  if (isListWithoutSpaces(text, range)) report(start, NO_SPACE_AFTER_DASH);
  const isNull = tag === undefined && /^(~|null|)$/i.test(written);
  if (!isNull || written === 'null') return;
  if (isSpring) node.value = '';
  else report(start, NO_VALUE);
}

/** Reports the first line of a key or a value that was saved in another encoding, and then returns false. */
function checkEncoding({ source = '', range }: SourceNode, text: string, report: ReportAtOffset): boolean {
  if (!range || !findEncodingProblem(source)) return true;
  // An escape such as `\0` is intended, so only the characters of the file count.
  const [start, end] = range;
  for (const { 0: line, index } of text.slice(start, end).matchAll(/.+/g)) {
    const problem = findEncodingProblem(line);
    if (!problem) continue;
    report(start + index, problem);
    return false;
  }
  return true;
}

interface SourceNode {
  readonly source?: string;
  readonly range?: readonly [number, number, number] | null;
}

const NO_VALUE = 'the value is missing: use "" for an empty value, null, or {} for no keys';

function isAtLineStart(text: string, position: number): boolean {
  let start = position;
  while (/[^\S\n]/.test(text.charAt(start - 1))) start -= 1;
  return start === 0 || text[start - 1] === '\n';
}

/** A key with a full-width colon, or with a non-breaking space after its colon. */
const UNUSUAL_COLON = /^\s*[\w./[\]-]+(:\u00a0|\s*：)/;

/**
 * Returns the lines of a value that have no other text before them. Only such a line could have been meant as a key.
 */
function linesStartedBy(text: string, [start, end]: readonly [number, number, number]): { at: number; line: string }[] {
  const all = Array.from(text.slice(start, end).matchAll(/.+/g), ({ 0: line, index }) => ({ at: start + index, line }));
  return isAtLineStart(text, start) ? all : all.slice(1);
}

/** Matches options such as `-Xmx1g`, `-Dkey=value` and `--option`. Such lines are text rather than list items. */
const OPTION = /^\s*-([DX]\w|-)/;

/** Whether YAML reads a list as text because no spaces follow its dashes. A single line may be a negative number. */
function isListWithoutSpaces(text: string, [start, end]: readonly [number, number, number]): boolean {
  const lines = text.slice(start, end).split('\n');
  return (
    lines.length > 1 && lines.every((line) => /^\s*-\S/.test(line) && !OPTION.test(line)) && isAtLineStart(text, start)
  );
}

function decodeBase64(encoded: string): Buffer | undefined {
  const packed = encoded.replace(/\s/g, '');
  const bytes = Buffer.from(packed, 'base64');
  return bytes.toString('base64') === packed ? bytes : undefined;
}

function contentOf(read: () => unknown, source: string): unknown {
  try {
    return read();
  } catch (error) {
    // This happens if an alias contains itself.
    throw invalidFileError(source, [withoutQuotedText(messageOf(error))]);
  }
}
