// Decides what test/run.js runs for a command line.
import { relative } from 'node:path';
import { readFailedFiles } from './failed-files.js';
import { GATE_FILES } from './release-gate.js';
import { isInShortRun, listTestFiles } from './short-run.js';
import { listSoakFiles } from './soak-results.js';

/**
 * @typedef {object} RunPlan
 * @property {'short' | 'remaining' | 'all'} part The files among which vitest selects. It also decides the set-up.
 * @property {string[]} vitestArgs
 * @property {boolean} runsTests
 * @property {keyof typeof CHECKS} [checks] The npm script of the static checks, if any run.
 * @property {string} [notice]
 * @property {string} [error] Why nothing can run.
 */

/** What each npm script checks. */
export const CHECKS = {
  check: 'types, lint, generated files, imports and unused code',
  'check:short': 'types, lint and generated files',
  'check:remaining': 'imports and unused code',
};

const OWN_FLAGS = ['--all', '--remaining', '--failed'];

/**
 * Plans a run. Paths, and the options that it does not know, are passed on to vitest.
 * @param {string[]} args
 * @returns {RunPlan}
 */
export function planRun(args, failedFiles = readFailedFiles()) {
  const vitestArgs = args.filter((argument) => !OWN_FLAGS.includes(argument));
  if (args.includes('--failed')) return planRepetition(failedFiles, vitestArgs);
  if (args.includes('--remaining'))
    return { part: 'remaining', vitestArgs, runsTests: true, checks: selectChecks('remaining', vitestArgs) };
  const selected = selectFiles(vitestArgs);
  const needsAll = args.includes('--all') || selected?.some((file) => !isInShortRun(file));
  const part = needsAll ? 'all' : 'short';
  const error =
    selected?.length === 0 ? 'No test file has such a path. For test/soak, use npm run test:soak.' : undefined;
  return { part, vitestArgs, runsTests: true, checks: selectChecks(part, vitestArgs), error };
}

/** @type {(part: RunPlan['part'], vitestArgs: string[]) => RunPlan['checks']} */
function selectChecks(part, vitestArgs) {
  if (vitestArgs.length > 0) return undefined;
  return part === 'all' ? 'check' : `check:${part}`;
}

/**
 * Plans a soak run. With `--failed`, it has those of the selected files that have not passed yet.
 * @type {(args: string[], openFiles: string[]) => RunPlan}
 */
export function planSoakRun(args, openFiles) {
  const given = args.filter((argument) => !OWN_FLAGS.includes(argument));
  const project = ['--project', 'soak'];
  const error =
    selectFiles(given, listSoakFiles())?.length === 0 ? 'No file of the soak run has such a path.' : undefined;
  if (!args.includes('--failed')) return { part: 'all', vitestArgs: [...project, ...given], runsTests: true, error };
  const files = selectFiles(given, openFiles) ?? openFiles;
  const options = given.filter((argument, index) => !isPath(argument, index, given));
  return {
    part: 'all',
    vitestArgs: [...project, ...files, ...options],
    runsTests: files.length > 0,

    error,
  };
}

/**
 * Plans a run of the release gate. With `--failed`, it has only the files that have not passed on the current code.
 * @type {(args: string[], unverifiedFiles: string[]) => RunPlan}
 */
export function planGateRun(args, unverifiedFiles) {
  const files = args.includes('--failed') ? unverifiedFiles : GATE_FILES;
  const paths = args.filter((argument) => argument !== '--failed');
  return { ...planSoakRun(['--failed', ...paths], files), error: checkGatePaths(paths) };
}

/**
 * Options of vitest are rejected, because they can skip or retry tests, or replace the reporter that records results.
 * @type {(paths: string[]) => string | undefined}
 */
function checkGatePaths(paths) {
  const option = paths.find((path) => path.startsWith('-'));
  if (option) return `The release gate takes only paths and --failed, not ${option}.`;
  const unknown = paths.find((path) => selectFiles([path], GATE_FILES)?.length === 0);
  return unknown && `No file of the release gate has "${unknown}" in its path.`;
}

/** @type {(failedFiles: string[], options: string[]) => RunPlan} */
function planRepetition(failedFiles, options) {
  const files = listTestFiles().filter((file) => failedFiles.includes(file));
  const part = files.every(isInShortRun) ? 'short' : 'all';
  const notice = files.length === 0 ? 'No test file has failed, so only the checks run.' : undefined;
  return { part, vitestArgs: [...files, ...options], runsTests: files.length > 0, checks: 'check', notice };
}

/**
 * Returns the files that the paths among the arguments select, or undefined if there is no path. Like vitest, it
 * ignores the case and a line number.
 * @param {string[]} vitestArgs
 */
function selectFiles(vitestArgs, files = listTestFiles()) {
  const paths = vitestArgs.filter(isPath).map((path) => relative('.', path.replace(/:\d+$/, '')).toLowerCase());
  if (paths.length === 0) return undefined;
  return files.filter((file) => paths.some((path) => file.includes(path)));
}

const OPTIONS_WITH_VALUE = ['-t', '--testNamePattern', '--project', '--reporter', '--shard', '--bail', '--exclude'];
const takesValue = (argument) => OPTIONS_WITH_VALUE.includes(argument);
const isPath = (argument, index, args) => !argument.startsWith('-') && !takesValue(args[index - 1] ?? '');
