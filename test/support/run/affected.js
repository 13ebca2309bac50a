// Finds the tests that a change can affect, by following the imports of the sources in subjects.js.
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { COMMON_SOURCES, OPTIONAL_SOURCES, SUBJECTS } from './subjects.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const FAST_TESTS = ['test/unit/', 'test/commands/'];
/** The files that can affect every test. */
const GLOBAL_FILES = [
  '.config/',
  'package.json',
  'package-lock.json',
  'tsconfig.json',
  'test/run.js',
  'test/support/',
  'test/released/',
  'src/main.ts',
  'src/hooks/',
  'bin/run.js',
  'bin/images/',
  'bin/lib/bundle.js',
  'bin/lib/compiled.cjs',
  'bin/lib/engine/endpoint.js',
  'bin/lib/setup/machine.js',
];
/** The tests that read other files than their subject's sources. */
const READERS = [
  { files: /^(src|test\/fakes)\//, tests: FAST_TESTS },
  { files: /\.md$/, tests: ['test/commands/manual'] },
  { files: /^docs\/(ci\.md|examples\/ci\/)/, tests: ['test/commands/ci-examples'] },
  { files: /^\.github\//, tests: ['test/unit/workflows', 'test/e2e/archive'] },
  { files: /^docs\/security\.md$/, tests: ['test/e2e/cluster/secure'] },
];
/** Matches imports, and the URLs by which zkd refers to the helper programs that it starts. */
const IMPORT = /(?:from|import\(?|URL\() ?'(\.[^']+)'/g;

/** @type {(file: string, paths: readonly string[]) => boolean} */
const isIn = (file, paths) => paths.some((path) => file.startsWith(path));

/** @type {(folder: string, recursive?: boolean) => string[]} */
const listFiles = (folder, recursive = true) =>
  readdirSync(join(root, folder), { recursive })
    .map((name) => join(folder, name))
    .filter((file) => statSync(join(root, file), { throwIfNoEntry: false })?.isFile());

const files = [...listFiles('.', false), ...['.config', 'bin', 'src', 'test'].flatMap((folder) => listFiles(folder))];
const testFiles = files.filter((file) => file.endsWith('.test.ts') && !file.startsWith('test/soak/'));

function readImports(file) {
  const matches = [...readFileSync(join(root, file), 'utf8').matchAll(IMPORT)];
  return matches.map(([, path]) => join(dirname(file), path).replace(/\.js$/, '.ts'));
}

const imports = new Map(files.filter((file) => file.startsWith('src/')).map((file) => [file, readImports(file)]));

const isOptional = (file) => isIn(file, OPTIONAL_SOURCES) && !COMMON_SOURCES.includes(file);

/** Returns the files in these paths, and all that they import, directly or indirectly, except for optional code. */
function closureOf(paths) {
  const seen = new Set(files.filter((file) => isIn(file, paths)));
  for (const file of seen) {
    for (const imported of imports.get(file) ?? []) if (!isOptional(imported)) seen.add(imported);
  }
  return seen;
}

const closures = SUBJECTS.map(({ tests, sources }) => ({ tests, loaded: closureOf(sources) }));

/** Returns the paths of the tests that one file can affect, or undefined if it can affect all. */
function findTestsOf(file) {
  if (isIn(file, GLOBAL_FILES)) return undefined;
  if (file.endsWith('.test.ts')) return testFiles.includes(file) ? [file] : [];
  // Utilities and expected results are next to the tests that use them.
  if (/^test\/(unit|commands)\//.test(file)) return FAST_TESTS;
  if (/^test\/(e2e|integration)\//.test(file)) return ['test/e2e/', 'test/integration/'];
  const subjects = closures.filter(({ loaded }) => loaded.has(file));
  // A source that no subject imports was deleted or is loaded by name, so any test may need it.
  if (subjects.length === 0 && isIn(file, ['src/', 'bin/'])) return undefined;
  const readers = READERS.filter((reader) => reader.files.test(file));
  const listed = [...readers, ...subjects].flatMap(({ tests }) => tests);
  return isIn(file, ['docs/', 'README.md']) ? [...listed, ...findTestsThatName(file)] : listed;
}

/** Returns the tests that run the commands of a page or an example. */
const findTestsThatName = (file) => testFiles.filter((test) => readFileSync(join(root, test), 'utf8').includes(file));

/**
 * Returns the paths of the affected tests, which may be none, or undefined if all tests have to run.
 *
 * @param {readonly string[]} changed
 * @returns {string[] | undefined}
 */
export function affectedBy(changed) {
  const paths = changed.flatMap(findTestsOf);
  return paths.includes(undefined) ? undefined : [...new Set(paths)];
}

/** Returns the test files that no change of a source selects, unless it selects all tests. */
export function findUnselectedTests(subjects = SUBJECTS) {
  const canSelect = ({ sources }) => files.some((file) => isIn(file, sources) && !isIn(file, GLOBAL_FILES));
  const selected = [...FAST_TESTS, ...subjects.filter(canSelect).flatMap(({ tests }) => tests)];
  return testFiles.filter((file) => !isIn(file, selected));
}

/** Returns the paths in the tables that match no file. */
export function findStalePaths(subjects = SUBJECTS) {
  const tests = [...subjects, ...READERS].flatMap((entry) => entry.tests);
  const sources = subjects.flatMap((subject) => subject.sources);
  const missingFrom = (existing, paths) => paths.filter((path) => !existing.some((file) => file.startsWith(path)));
  return [
    ...missingFrom(testFiles, tests),
    ...missingFrom(files, [...sources, ...GLOBAL_FILES, ...OPTIONAL_SOURCES, ...COMMON_SOURCES]),
  ];
}
