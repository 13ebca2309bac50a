/** Reads the file of `config apply` and `config diff`, in the format that `--format` or the file's name selects. */
import { isUtf8 } from 'node:buffer';
import { basename } from 'node:path';
import { ZkdError } from '../../../errors.js';
import { decodeText, splitLines } from '../../../runtime/text/decode-text.js';
import { findEncodingProblem, NOT_UTF8_PROBLEM } from '../../../runtime/text/encoding-problems.js';
import { findJsonComment, findJsonErrorLine, isJson } from '../../../runtime/text/json-syntax.js';
import { advice, cmd } from '../../../runtime/text/suggestion.js';
import { invalidFileError } from '../../../runtime/text/yaml-problems.js';
import { checkApplicationName, type ConfigurationFile, type FileFormat } from './configuration-file.js';
import { findNestedYamlLine } from './nested-yaml.js';
import { parseAssignments } from './parse-assignments.js';
import { parseYaml } from './parse-yaml.js';
import { checkFolders, checkTextSize } from './size-limits.js';

export interface FileOptions {
  /** The application that all keys of the file belong to. If absent, the file names the applications. */
  readonly app?: string;
  readonly format?: FileFormat;
  /** Whether to skip the documents of Spring whose condition cannot be stored. */
  readonly 'skip-conditional'?: boolean;
}

interface Input {
  readonly bytes: Buffer;
  /** The decoded text, with line endings normalized to line feeds. */
  readonly text: string;
  readonly source: string;
  readonly app: string | undefined;
  readonly skipsConditional: boolean;
  /** Whether the name of the file or `--format` says that it is YAML, even if it is also valid JSON. */
  readonly isNamedYaml: boolean;
}

const YAML_SUGGESTION = 'To read the file as YAML, pass --format yaml';
const ESCAPE_SUGGESTION = String.raw`To store U+FFFD itself, write \ufffd: in double quotes in YAML or JSON, or in a .properties file`;

/** Parses a file. Rejects with `usage` and the problems by line. Errors never contain values. */
export async function parseFile(bytes: Buffer, source: string, options: FileOptions): Promise<ConfigurationFile> {
  const { app, format, 'skip-conditional': skipsConditional = false } = options;
  checkApplicationName(app);
  const decoded = decodeText(bytes);
  checkTextSize(decoded, source);
  const text = splitLines(decoded).join('\n');
  const isNamedYaml = format === 'yaml' || /\.ya?ml$/i.test(source);
  const input: Input = { bytes, text, source, app, skipsConditional, isNamedYaml };
  const jsonComment = format === undefined || format === 'json' ? findJsonComment(text) : undefined;
  if (jsonComment !== undefined) throw invalidFileError(source, [jsonComment]);
  const selectedFormat = format ?? formatOfName(basename(source));
  if (format === undefined) rejectNestedYaml(input, selectedFormat);
  const file = await parseAs(input, selectedFormat).catch((error: unknown) => suggestEscape(error, bytes));
  if (file.collisions.length > 0) throw invalidFileError(source, file.collisions);
  checkFolders(file.values.keys(), source);
  return file;
}

/** Adds the advice for a file that is valid UTF-8, such as an earlier release's export of a value with U+FFFD. */
function suggestEscape(error: unknown, bytes: Buffer): never {
  const needsEscape = error instanceof ZkdError && error.message.includes(NOT_UTF8_PROBLEM) && isUtf8(bytes);
  throw needsEscape ? error.with({ suggestions: [ESCAPE_SUGGESTION] }) : error;
}

function formatOfName(name: string): FileFormat {
  if (/\.properties$/i.test(name)) return 'properties';
  if (/\.env$|^\.env\.(?!.*(ya?ml|json)$)/i.test(name)) return 'dotenv';
  return /\.json$/i.test(name) ? 'json' : 'yaml';
}

/** Rejects nested YAML in a flat format, which would accept it and store the keys without their parents. */
function rejectNestedYaml({ text, source }: Input, format: FileFormat): void {
  if (format !== 'properties' && format !== 'dotenv') return;
  const line = findNestedYamlLine(text);
  if (line === undefined) return;
  const problem = `line ${line}: this is nested YAML, but the name of the file selects the format ${format}`;
  throw invalidFileError(source, [problem]).with({
    suggestions: [YAML_SUGGESTION, advice`To ignore the nesting, pass ${cmd`--format ${format}`}`],
  });
}

async function parseAs(input: Input, format: FileFormat): Promise<ConfigurationFile> {
  const { bytes, text, source, app, skipsConditional } = input;
  if (format === 'dotenv' || format === 'properties')
    return parseAssignments(text.split('\n'), source, { format, app, skipsConditional });
  const errorLine = format === 'json' ? findJsonErrorLine(text) : undefined;
  if (errorLine !== undefined) {
    const encodingProblem = findEncodingProblem(text.split('\n')[errorLine - 1] ?? '');
    if (encodingProblem) throw invalidFileError(source, [`line ${errorLine}: ${encodingProblem}`]);
    const error = invalidFileError(source, [`line ${errorLine}: this is not valid JSON`]);
    throw error.with({ suggestions: [YAML_SUGGESTION] });
  }
  const hasJsonNumbers = format === 'json' || (!input.isNamedYaml && isJson(text));
  return parseYaml(bytes, source, { app, skipsConditional, isJson: hasJsonNumbers, isPlain: format === 'plain-yaml' });
}
