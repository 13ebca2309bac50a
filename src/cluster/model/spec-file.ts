/**
 * Reads `zkd.yaml`, which describes one ensemble. Only the settings in the file count as specified by the user, so no
 * defaults are added. Errors list every invalid field with its line and the allowed values. The YAML library is loaded
 * only if there is a file.
 */
import { dirname } from 'node:path';
import type * as Yaml from 'yaml';
import { InvalidValueError, messageOf, type ZkdError } from '../../errors.js';
import { manualPage } from '../../runtime/manual.js';
import { decodeText, splitLines } from '../../runtime/text/decode-text.js';
import { findEncodingProblem } from '../../runtime/text/encoding-problems.js';
import { readAtMost, readFileAtMost } from '../../runtime/streams/read-at-most.js';
import {
  checkStructure,
  detectOtherFormat,
  findSyntaxError,
  invalidFileError,
} from '../../runtime/text/yaml-problems.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { parseZooSetting } from './custom-settings.js';
import { withAbsoluteHostPaths } from './host-files.js';
import { parseClusterName } from './names.js';
import type { ValueKind } from './setting-values.js';
import { fileKeyOf, SETTING_KEYS, SETTINGS, type ExplicitSettings, type Settings } from './settings.js';
import { isObject } from '../../runtime/stored-format.js';

/** The content of a file: the ensemble's name, if it has one, and its settings. */
export interface SpecFile {
  readonly name?: string;
  readonly settings: ExplicitSettings;
}

/**
 * Reads a specification from a path, or from `stdin` for `-`. Rejects an unreadable or invalid file with `usage`, and
 * reports all invalid fields at once.
 */
export async function readSpecFile(
  path: string,
  stdin: AsyncIterable<Uint8Array | string> = process.stdin,
): Promise<SpecFile> {
  const limit = { label: path === '-' ? 'Standard input' : `File ${JSON.stringify(path)}`, maxKilobytes: 64 };
  const bytes = await (path === '-' ? readAtMost(stdin, limit) : readFileAtMost(path, limit));
  const source = path === '-' ? 'standard input' : path;
  const spec = await parseSpecFile(decodeText(bytes), source);
  return { ...spec, settings: withAbsoluteHostPaths(spec.settings, dirname(path)) };
}

/** Parses the text of a specification; `source` names it in errors. */
export async function parseSpecFile(text: string, source: string): Promise<SpecFile> {
  const yaml = await import('yaml');
  const content = splitLines(text).join('\n');
  const otherFormat = detectOtherFormat(content);
  if (otherFormat !== undefined)
    throw invalidFileError(source, [`it is a ${otherFormat} file: write the settings as YAML`]);
  const lineCounter = new yaml.LineCounter();
  const document = yaml.parseDocument(content, { lineCounter, uniqueKeys: false, logLevel: 'error' });
  if (isComposeFile(yaml, document)) throw composeFileError(source);
  const file: ParsedFile = { yaml, document, lineCounter, source, content };
  prepareDocument(file);
  return readDocument(file);
}

interface ParsedFile {
  readonly yaml: typeof Yaml;
  readonly document: Yaml.Document.Parsed;
  readonly lineCounter: Yaml.LineCounter;
  readonly source: string;
  readonly content: string;
}

/** Checks the syntax and structure of a document, and replaces its scalar values with their original text. */
function prepareDocument({ yaml, document, lineCounter, source, content }: ParsedFile): void {
  const describe = (offset: number, problem: string): string => `line ${lineCounter.linePos(offset).line}: ${problem}`;
  const problems: string[] = [];
  const report = (offset: number, problem: string): void => void problems.push(describe(offset, problem));
  if (!checkStructure(yaml, document, report)) throw invalidFileError(source, problems.slice(-1));
  const syntaxError = findSyntaxError(yaml, document);
  if (syntaxError) throw invalidFileError(source, [describe(...syntaxError)], content);
  yaml.visit(document, {
    Scalar(role, scalar, path) {
      const [reference] = /\$\{\w+/.exec(scalar.source ?? '') ?? [];
      if (role !== 'key' && reference !== undefined && !isExtension(path))
        report(
          scalar.range?.[0] ?? 0,
          `${reference}} is not expanded in this file: use a flag or a ZKD_ variable instead`,
        );
      // Parsed as YAML numbers, `007` would become 7 and `3.10` would become 3.1.
      if (scalar.value !== null && scalar.source !== undefined) scalar.value = scalar.source;
    },
  });
  if (problems.length > 0) throw invalidFileError(source, problems, content);
}

/** Reads the fields of a prepared document. Throws `usage` with all invalid fields, sorted by line. */
function readDocument(file: ParsedFile): SpecFile {
  const { document, source, content } = file;
  const fields = toPlainData(document, source);
  if (fields === null || fields === undefined)
    throw invalidFileError(source, ['line 1: the file has no settings; write {} to use the defaults']);
  const problems: { readonly line: number; readonly message: string }[] = [];
  const spec = readSpecFields(fields, (path, message) => void problems.push({ line: findLine(file, path), message }));
  if (problems.length === 0) return spec;
  const sorted = problems.sort((a, b) => a.line - b.line).map(({ line, message }) => `line ${line}: ${message}`);
  throw invalidFileError(source, sorted, content);
}

/** Returns the line of the field at `path`, or else that of its closest parent. */
function findLine({ yaml, document, lineCounter }: ParsedFile, path: readonly string[]): number {
  for (let depth = path.length; depth > 0; depth -= 1) {
    const parent = depth === 1 ? document.contents : document.getIn(path.slice(0, depth - 1), true);
    if (!yaml.isMap(parent)) continue;
    const pair = parent.items.find((item) => String((item.key as { value?: unknown }).value) === path[depth - 1]);
    const range = (pair?.key as { range?: [number, number, number] } | undefined)?.range;
    if (range) return lineCounter.linePos(range[0]).line;
  }
  return 1;
}

/**
 * Returns whether the document is a compose file, which is recognized by its services. The old compose format has no
 * `services` key, and lists the services at the top level.
 */
function isComposeFile({ isMap }: typeof Yaml, { contents }: Yaml.Document): boolean {
  if (!isMap(contents)) return false;
  return contents.items.some(({ key, value }) => {
    const field = String(key);
    if (!isMap(value) || field === 'set' || field.startsWith('x-')) return false;
    return field === 'services' || value.has('image') || value.has('build');
  });
}

function composeFileError(source: string): ZkdError {
  return invalidFileError(source, [
    'it is a compose file; --file takes the settings of one ensemble, such as "size: 3"',
  ]).with({
    suggestions: [
      advice`To give a compose project an ensemble, add x-zkd.cluster (see ${manualPage('compose.md')}), and run: ${cmd`zkd compose up`}`,
      advice`To check the ZooKeeper that compose runs: ${cmd`zkd cluster status --connect HOST:PORT`}`,
    ],
  });
}

/** The keys that a specification can have. */
export const listSpecKeys = (): string[] => ['name', ...SETTING_KEYS.map(fileKeyOf)];

type ReportProblem = (path: readonly string[], message: string) => void;

/** Reads the fields of a specification, whose scalar values are text. */
export function readSpecFields(fields: unknown, report: ReportProblem): SpecFile {
  const keys = new Map(SETTING_KEYS.map((key) => [fileKeyOf(key), key]));
  const settings: Record<string, unknown> = {};
  let name: string | undefined;
  if (!isObject(fields)) report([], 'the file must contain a mapping of settings');
  for (const [field, value] of Object.entries(isObject(fields) ? fields : {})) {
    const key = keys.get(field);
    if (field === 'name') name = readValue([field], value, { allowed: 'a name', parse: parseClusterName }, report);
    else if (key === 'set') settings[key] = readZooSettings(value, report);
    else if (key && SETTINGS[key].isRepeated && Array.isArray(value))
      settings[key] = readValue<unknown>([field], value.join('\n'), SETTINGS[key], report);
    else if (key) settings[key] = readValue<unknown>([field], value, SETTINGS[key], report);
    // Fields whose names start with `x-` are for other tools, or hold anchors, as in compose files.
    else if (!field.startsWith('x-'))
      report(
        [field],
        findEncodingProblem(field) ?? `"${field}" is not a known field: use name, ${[...keys.keys()].join(', ')}`,
      );
  }
  return { ...(name !== undefined && { name }), settings };
}

function readZooSettings(entries: unknown, report: ReportProblem): Settings['set'] {
  if (!isObject(entries)) report(['set'], `"set": use ${SETTINGS.set.allowed}`);
  const pairs = Object.entries(isObject(entries) ? entries : {}).flatMap(([key, value]) => {
    const kind = {
      allowed: 'one value, as in zoo.cfg',
      parse: (input: string) => [parseZooSetting(`${key}=${input}`)],
    };
    return readValue(['set', key], value, kind, report) ?? [];
  });
  return Object.fromEntries(pairs);
}

function readValue<T>(path: string[], value: unknown, kind: ValueKind<T>, report: ReportProblem): T | undefined {
  const field = `"${path.join('.')}"`;
  if (typeof value !== 'string') {
    report(path, `${field}: use ${kind.allowed}`);
    return undefined;
  }
  const encodingProblem = findEncodingProblem(field) ?? findEncodingProblem(value);
  if (encodingProblem) {
    report(path, encodingProblem);
    return undefined;
  }
  try {
    return kind.parse(value);
  } catch (error) {
    const isEntry = path.length > 1;
    report(path, describeInvalidValue(field, error, isEntry));
    return undefined;
  }
}

/** Describes an invalid value without repeating what the field's name already says. */
function describeInvalidValue(field: string, error: unknown, isEntry: boolean): string {
  if (!(error instanceof InvalidValueError)) return `${field}: ${messageOf(error)}`;
  return isEntry ? `${field} ${error.problem}` : `${field}: ${JSON.stringify(error.value)} ${error.problem}`;
}

/** Returns whether a value belongs to an `x-` field. `path` starts with the document. */
function isExtension(path: readonly unknown[]): boolean {
  const [, , pair] = path as readonly { readonly key?: { readonly value?: unknown } }[];
  return String(pair?.key?.value).startsWith('x-');
}

function toPlainData(document: { toJS(): unknown }, source: string): unknown {
  try {
    return document.toJS();
  } catch (error) {
    const message = messageOf(error);
    const problem = /excessive/i.test(message)
      ? 'its YAML aliases expand to too much data: write the values out'
      : message;
    throw invalidFileError(source, [`line 1: ${problem}`]);
  }
}
