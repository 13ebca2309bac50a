/** Reads the keys of a `.properties` or `.env` file. Pure. */
import { ZkdError } from '../../../errors.js';
import { invalidFileError } from '../../../runtime/text/yaml-problems.js';
import { appOf } from '../store/keys.js';
import {
  entryOf,
  LONE_SURROGATE_PROBLEM,
  MAX_KEYS,
  type Assignment,
  type ReportProblem,
  type ConfigurationFile,
  type FileEntry,
} from './configuration-file.js';
import { collectKeys } from './key-collector.js';
import { parseDotenv } from './parse-dotenv.js';
import { parseProperties } from '../../../runtime/text/parse-properties.js';
import { checkNames } from './size-limits.js';
import { joinDocuments, problemOfName, type FileDocument } from './spring-documents.js';

interface AssignmentOptions {
  readonly format: 'properties' | 'dotenv';
  readonly app: string | undefined;
  readonly skipsConditional?: boolean;
}

/** Parses the lines of a file. Throws `usage` with the problems by line. Errors never contain values. */
export function parseAssignments(
  lines: readonly string[],
  source: string,
  { format, app, skipsConditional }: AssignmentOptions,
): ConfigurationFile {
  const problems = new Set<string>();
  const report: ReportProblem = (line, problem) => void problems.add(`line ${line}: ${problem}`);
  const parsed = format === 'properties' ? parseProperties(lines, report) : parseDotenv(lines, report);
  const assignments = parsed.flat();
  if (assignments.length > MAX_KEYS) throw invalidFileError(source, [`it has more than ${MAX_KEYS} keys`]);
  checkNames(assignments, source);
  const documents = parsed
    .filter(({ length }) => length > 0)
    .map((document) => documentOf(document, { app, skipsConditional }, report));
  const [first, second] = documents;
  if (problems.size > 0) throw invalidFileError(source, [...problems]);
  if (!first) throw invalidFileError(source, ['line 1: it has no keys']);
  if (app !== undefined) return { ...joinDocuments(documents, source, { app, skipsConditional }), ambiguities: [] };
  const line = second?.line ?? assignments.find(({ name }) => !/[./]/.test(name))?.line;
  if (line !== undefined)
    throw new ZkdError('usage', `Line ${line} of ${source} does not name an application: pass --app`, {
      suggestions: ['Pass --app NAME'],
    });
  const keys = collectKeys(first.entries);
  const apps = new Set([...keys.values.keys()].map(appOf));
  return { ...keys, apps, lists: first.lists, collections: first.collections, ambiguities: [] };
}

function documentOf(
  assignments: readonly Assignment[],
  { app, skipsConditional = false }: Omit<AssignmentOptions, 'format'>,
  report: ReportProblem,
): FileDocument {
  const mayBeSkipped = skipsConditional && app !== undefined;
  const encodingProblems: string[] = [];
  const entries: FileEntry[] = [];
  const lists = new Map<string, number>();
  for (const { line, name, value, encodingProblem } of assignments) {
    const isBroken = !name.isWellFormed() || !value.isWellFormed();
    const problem = isBroken ? LONE_SURROGATE_PROBLEM : problemOfName(name);
    if (encodingProblem !== undefined && mayBeSkipped) encodingProblems.push(`line ${line}: ${encodingProblem}`);
    else if (encodingProblem !== undefined) report(line, encodingProblem);
    else if (problem !== undefined) report(line, problem);
    if (problem !== undefined) continue;
    const entry = entryOf(app === undefined ? name : `${app}/${name}`, line, Buffer.from(value));
    entries.push(entry);
    for (const { 1: elementIndex, index } of entry.key.matchAll(/\[(\d+)\]/g)) {
      const list = entry.key.slice(0, index);
      lists.set(list, Math.max(lists.get(list) ?? 0, Number(elementIndex) + 1));
    }
  }
  return { line: assignments[0]?.line ?? 1, entries, lists, collections: new Map(), encodingProblems };
}
