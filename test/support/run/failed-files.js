// Records the test files that have failed, for `npm test -- --failed`. A file stays on the list until it passes.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const LIST = fileURLToPath(new URL('../../../test-results/failed-files.txt', import.meta.url));

/** @returns {string[]} */
export const readFailedFiles = (list = LIST) =>
  existsSync(list) ? readFileSync(list, 'utf8').split('\n').filter(Boolean) : [];

/** @typedef {(file: string, hasFailed: boolean) => void} RecordResult */

/** @returns {RecordResult} */
export function createListRecorder(list = LIST) {
  return (file, hasFailed) => {
    const others = readFailedFiles(list).filter((other) => other !== file);
    const files = hasFailed ? [...others, file] : others;
    mkdirSync(dirname(list), { recursive: true });
    writeFileSync(list, files.map((name) => `${name}\n`).join(''));
  };
}

/** A reporter for vitest. */
export class FailedFilesReporter {
  #recordResult;
  #root = '';
  #isFiltered = false;

  /** @param {RecordResult} recordResult */
  constructor(recordResult) {
    this.#recordResult = recordResult;
  }

  /** @param {{ config: { root: string, testNamePattern?: RegExp } }} vitest */
  onInit({ config }) {
    this.#root = config.root;
    this.#isFiltered = config.testNamePattern !== undefined;
  }

  /** @param {readonly { testLines?: number[] }[]} specifications */
  onTestRunStart(specifications) {
    this.#isFiltered ||= specifications.some(({ testLines }) => testLines?.length);
  }

  /**
   * Lists a file from its start, because there is no report of its end if its worker dies.
   * @param {{ moduleId: string }} module
   */
  onTestModuleQueued({ moduleId }) {
    if (!this.#isFiltered) this.#record(moduleId, true);
  }

  /** @param {{ moduleId: string, state(): string | undefined }} module */
  onTestModuleEnd(module) {
    const hasFailed = module.state() === 'failed';
    // A filter may have left out the test that had failed.
    if (hasFailed || !this.#isFiltered) this.#record(module.moduleId, hasFailed);
  }

  /** Lists the files that have thrown an error outside their tests. */
  onTestRunEnd(_modules, unhandledErrors) {
    for (const { VITEST_TEST_PATH: path } of unhandledErrors) if (path) this.#record(path, true);
  }

  /** @type {(path: string, hasFailed: boolean) => void} */
  #record(path, hasFailed) {
    this.#recordResult(relative(this.#root, path), hasFailed);
  }
}
