// Decides what test/run.js runs for a command line.
import { readFailedFiles } from './failed-files.js';
import { isInShortRun, listTestFiles } from './short-run.js';

/**
 * @typedef {object} RunPlan
 * @property {'short' | 'remaining' | 'all'} part The files among which vitest selects. It also decides the set-up.
 * @property {string[]} vitestArgs
 * @property {boolean} runsTests
 * @property {boolean} runsChecks
 * @property {string} [notice]
 */

const OWN_FLAGS = ['--all', '--remaining', '--failed'];

/**
 * Plans a run. Paths come first, and options that it does not know are passed on to vitest.
 * @param {string[]} args
 * @returns {RunPlan}
 */
export function planRun(args, failedFiles = readFailedFiles()) {
  const vitestArgs = args.filter((argument) => !OWN_FLAGS.includes(argument));
  if (args.includes('--failed')) return planRepetition(failedFiles, vitestArgs);
  if (args.includes('--remaining')) return { part: 'remaining', vitestArgs, runsTests: true, runsChecks: false };
  const needsAll = args.includes('--all') || selectsRemainingFile(vitestArgs);
  return { part: needsAll ? 'all' : 'short', vitestArgs, runsTests: true, runsChecks: vitestArgs.length === 0 };
}

/** @type {(failedFiles: string[], options: string[]) => RunPlan} */
function planRepetition(failedFiles, options) {
  const files = listTestFiles().filter((file) => failedFiles.includes(file));
  const part = files.every(isInShortRun) ? 'short' : 'all';
  const notice = files.length === 0 ? 'No test file has failed, so only the checks run.' : undefined;
  return { part, vitestArgs: [...files, ...options], runsTests: files.length > 0, runsChecks: true, notice };
}

/** Whether an argument is a path that selects a file outside the short run. vitest ignores its case and line number. */
function selectsRemainingFile(vitestArgs) {
  const isPath = (argument, index) => !argument.startsWith('-') && !takesValue(vitestArgs[index - 1] ?? '');
  const paths = vitestArgs.filter(isPath).map((path) => path.replace(/:\d+$/, '').replace(/^\.\//, '').toLowerCase());
  const remaining = listTestFiles().filter((file) => !isInShortRun(file));
  const selects = (path) => path.startsWith('/') || remaining.some((file) => file.includes(path));
  return paths.some(selects);
}

const takesValue = (argument) => ['-t', '--testNamePattern', '--project', '--reporter'].includes(argument);
