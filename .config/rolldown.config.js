// Builds `dist` out of `src` and the libraries: a file for whatever is loaded by its name, and some that these share. A
// start would take most of its time for opening and compiling one file after the other; see `bin/lib/compiled.cjs` for
// the second half of that.
import { readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { defineConfig } from 'rolldown';
import { programsAsText } from './programs-as-text.js';

const root = fileURLToPath(new URL('..', import.meta.url));
const sourcesIn = (folder) =>
  readdirSync(join(root, 'src', folder), { recursive: true })
    .filter((file) => file.endsWith('.ts'))
    .map((file) => `${folder}/${file.slice(0, -3).replaceAll(sep, '/')}`);

const loadedByName = [
  ...['main', 'watchdog', 'template-worker', 'cli/help', ...sourcesIn('commands'), ...sourcesIn('hooks')],
  // They look for these programs beside their own folder.
  ...['runtime/watchdog/watchdog-client', 'configuration/templates/template-limits'],
  // By what makes and measures things here.
  'cli/flags/topic-variables',
  ...['backup/formats/adler32', 'backup/formats/transaction-log'],
  ...['exit-codes', 'configuration/index', 'recipes/hold/acquire', 'zookeeper/index'],
];

/**
 * What dockerode and its modem load at the top of their files and zkd never calls: BuildKit sessions, an ssh client,
 * archives of folders.
 */
const UNUSED = /^(\.\/(session|buildkit|ssh)|tar-fs|@balena\/dockerignore)$/;
const withoutUnused = {
  name: 'without-unused',
  // The filters keep the bundler from asking for each of a thousand files.
  resolveId: {
    filter: { id: UNUSED },
    handler: (id, importer = '') =>
      /node_modules[\\/](dockerode|docker-modem)[\\/]/.test(importer)
        ? { id: '\0unused', moduleSideEffects: false }
        : undefined,
  },
  load: {
    filter: { id: /^\0unused$/ },
    handler: () => 'module.exports = () => { throw new Error("left out of the build"); };',
  },
};

/** The project's own files are ES modules. */
const asCommonJs = {
  name: 'as-commonjs',
  generateBundle() {
    this.emitFile({ type: 'asset', fileName: 'package.json', source: '{ "type": "commonjs" }\n' });
  },
};

export default defineConfig({
  input: Object.fromEntries(loadedByName.map((name) => [name, join(root, 'src', `${name}.ts`)])),
  platform: 'node',
  // An optional client, which is compiled where it is installed; and what oclif asks for where it runs sources, which
  // is not here.
  external: ['zookeeper', 'typescript'],
  plugins: [programsAsText, withoutUnused, asCommonJs],
  output: {
    format: 'cjs',
    exports: 'named',
    dynamicImportInCjs: false,
    entryFileNames: '[name].js',
    chunkFileNames: 'shared/[name].js',
    keepNames: true,
  },
});
