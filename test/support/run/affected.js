// Finds the tests that a change can affect, by following the imports of the sources.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const FAST = ['test/unit/', 'test/commands/'];
/** The files that can affect every test. */
const ALL =
  /^(\.config\/|package(-lock)?\.json$|tsconfig\.json$|test\/support\/|src\/main\.ts$|src\/hooks\/|bin\/(run|lib\/(compiled|engine\/endpoint|setup\/machine))|test\/released\/)/;
/** Matches imports, and the URLs by which zkd refers to the helper programs that it starts. */
const IMPORT = /(?:from|import\(|URL\() ?'(\.[^']+)'/g;

const filesIn = (path) =>
  path.endsWith('.ts')
    ? [path]
    : readdirSync(join(root, path), { recursive: true })
        .map((name) => join(path, name))
        .filter((file) => file.endsWith('.ts'));

/** Returns all source files that these files load, directly or indirectly. */
function closureOf(files) {
  const seen = new Set(files);
  for (const file of seen) {
    for (const [, path] of readFileSync(join(root, file), 'utf8').matchAll(IMPORT)) {
      const imported = relative(root, join(root, dirname(file), path)).replace(/\.js$/, '.ts');
      if (existsSync(join(root, imported))) seen.add(imported);
    }
  }
  return seen;
}

/** The tests on a real engine, each with the entry points of the sources that they cover. */
const SUBJECTS = [
  {
    tests: ['test/e2e/cluster/', 'test/e2e/examples', 'test/e2e/terminal'],
    sources: ['src/commands/cluster', 'src/commands/help.ts', 'src/cli/help'],
  },
  {
    tests: ['test/e2e/completion'],
    sources: ['src/commands/completion.ts', 'src/commands/completion', 'src/cli/completion'],
  },
  {
    tests: ['test/e2e/lock/', 'test/integration/watchdog'],
    sources: ['src/commands/lock', 'src/commands/leader', 'src/commands/session'],
  },
  ...['config', 'containers', 'lb', 'leader', 'znode'].map((name) => ({
    tests: [`test/e2e/${name}/`],
    sources: [`src/commands/${name}`],
  })),
  ...['configuration', 'engine', 'recipes', 'znodes', 'zookeeper'].map((name) => ({
    tests: [`test/integration/${name}/`],
    sources: [`src/${name}`],
  })),
];

/** Returns the paths of the affected tests, which may be none, or undefined if all tests have to run. */
export function affectedBy(changed) {
  if (changed.some((file) => ALL.test(file))) return undefined;
  const tests = changed.filter((file) => /^test\/.*\.test\.ts$/.test(file) && existsSync(join(root, file)));
  const sources = changed.filter((file) => file.startsWith('src/'));
  const isFast = changed.some((file) => /^(src|test\/(unit|commands|fakes))\//.test(file));
  const subjects =
    sources.length === 0
      ? []
      : SUBJECTS.map(({ tests, sources }) => ({ tests, loaded: closureOf(sources.flatMap(filesIn)) }));
  // A file that nothing imports is loaded by name, so any test may need it.
  if (sources.some((file) => !subjects.some(({ loaded }) => loaded.has(file)))) return undefined;
  const affected = subjects.filter(({ loaded }) => sources.some((file) => loaded.has(file)));
  const setup = changed.some((file) => /^bin\//.test(file))
    ? ['test/e2e/setup', 'test/e2e/installed', 'test/e2e/completion', 'test/e2e/dev']
    : [];
  const manual = changed.some((file) => file.endsWith('.md')) ? ['test/commands/manual'] : [];
  const ciExamples = changed.some((file) => /^docs\/(ci\.md|examples\/ci\/)/.test(file))
    ? ['test/commands/ci-examples']
    : [];
  const ofSubjects = affected.flatMap((subject) => subject.tests);
  return [...new Set([...(isFast ? FAST : []), ...ofSubjects, ...setup, ...manual, ...ciExamples, ...tests])];
}
