// Lists the files of a checkout, and finds those that do not belong there. A copy without git is also a checkout.
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Everything that git may track at the top level. */
const TOP_LEVEL = [
  '.ci',
  '.config',
  '.gitattributes',
  '.github',
  '.gitignore',
  '.prettierignore',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'LICENSE',
  'README.md',
  'action.yml',
  'bin',
  'docs',
  'oclif.manifest.json',
  'package-lock.json',
  'package.json',
  'src',
  'test',
  'tsconfig.json',
];
/** The names that git, editors, the compiler and the Finder use for themselves. */
const TOOL_FILE = /^(?:\.git|\.idea|\.vscode|\.DS_Store|\.?#.*|.*(?:~|\.sw[a-p]|\.tsbuildinfo))$/;
/** The code and the pages, on which a developer may continue to work while the tests run. */
const SOURCE_FILE = /^(?:bin|docs|src|test|\.config)\/(?:.*\/|.*\.(?:tsx?|[cm]?js|css|md|pl|py|sh))$|^[A-Z]+\.md$/;

/**
 * Returns the result of `git ls-files`, or undefined if the checkout is not a repository.
 * @type {(root: string, ...flags: string[]) => string[] | undefined}
 */
export function listGitFiles(root, ...flags) {
  if (!existsSync(join(root, '.git'))) return undefined;
  const output = execFileSync('git', ['ls-files', '-z', ...flags], { cwd: root, encoding: 'utf8' });
  return output.split('\0').filter(Boolean);
}

/**
 * Returns the tracked names at the top level that are not in the list.
 * @type {(root: string) => string[]}
 */
export function findUnlistedNames(root) {
  const names = (listGitFiles(root) ?? []).map((file) => file.replace(/\/.*/s, ''));
  return [...new Set(names)].filter((name) => !TOP_LEVEL.includes(name));
}

/**
 * Lists all paths outside the folders that the top-level .gitignore names. Those of folders end with a slash. Unlike
 * git, it includes the folders that ignore themselves, as zkd's do.
 * @type {(root: string) => string[]}
 */
export function listPaths(root) {
  const ignored = readFileSync(join(root, '.gitignore'), 'utf8').split('\n');
  /** @type {(folder: string) => string[]} */
  const list = (folder) =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${folder}${entry.name}`;
      if (TOOL_FILE.test(entry.name) || ignored.includes(`${entry.name}/`) || ignored.includes(`/${path}/`)) return [];
      return entry.isDirectory() ? [`${path}/`, ...list(`${path}/`)] : [path];
    });
  return list('');
}

/** @type {(path: string) => string} */
const digestOf = (path) =>
  lstatSync(path).isFile() ? createHash('sha1').update(readFileSync(path)).digest('hex') : '';

/** @type {(root: string) => Map<string, string>} */
function readDigests(root) {
  const paths = listPaths(root).filter((path) => !SOURCE_FILE.test(path));
  return new Map(paths.map((path) => [path, digestOf(join(root, path))]));
}

/**
 * Returns a function that lists what was created, changed or removed since this call, apart from source files.
 * @type {(root: string) => () => string[]}
 */
export function trackWrites(root) {
  const before = readDigests(root);
  return () => {
    const after = readDigests(root);
    const paths = new Set([...before.keys(), ...after.keys()]);
    return [...paths].filter((path) => before.get(path) !== after.get(path)).sort();
  };
}
