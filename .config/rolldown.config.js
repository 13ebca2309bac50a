// Bundles `src` and the libraries into `dist`: one file for each module that is loaded by name, and some shared chunks.
// Without bundling, most of the startup time goes into opening and compiling files. `bin/lib/compiled.cjs` caches the
// compiled code.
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
  ...['main', 'cli/help'],
  ...['helpers/watchdog', 'helpers/template-worker', 'helpers/kerberos-helper', 'helpers/detached-agent'],
  ...[...sourcesIn('commands'), ...sourcesIn('hooks')],
  // These modules find the programs that they start relative to their own folder.
  ...['runtime/watchdog/watchdog-client', 'services/configuration/templates/template-limits'],
  ...['zookeeper/kerberos/helper-client', 'services/registry/detached/local-processes'],
  // The generators and the benchmarks import these.
  ...['cli/help/index', 'cli/command-table/create'],
  ...['zookeeper/files/adler32', 'zookeeper/files/transaction-log'],
  ...['exit-codes', 'services/configuration/index', 'services/recipes/hold/acquire', 'zookeeper/index'],
];

/**
 * Modules that dockerode and docker-modem load eagerly, but that zkd never calls: BuildKit sessions, an ssh client,
 * archives of folders, and input without an upgraded connection.
 */
const UNUSED = /^(\.\/(session|buildkit|ssh|http_duplex)|tar-fs|@balena\/dockerignore)$/;
const withoutUnused = {
  name: 'without-unused',
  // The filters keep the bundler from calling the handlers for each of a thousand files.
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

/** Marks `dist` as CommonJS, because the project's own package.json declares ES modules. */
const asCommonJs = {
  name: 'as-commonjs',
  generateBundle() {
    this.emitFile({ type: 'asset', fileName: 'package.json', source: '{ "type": "commonjs" }\n' });
  },
};

export default defineConfig({
  input: Object.fromEntries(loadedByName.map((name) => [name, join(root, 'src', `${name}.ts`)])),
  platform: 'node',
  transform: { target: 'node26' },
  // `zookeeper` is an optional client that is compiled on installation. oclif loads `typescript` only to run sources,
  // which the build never does.
  external: ['zookeeper', 'typescript'],
  // The main file of jsonc-parser loads its parts in a way that a bundler cannot follow.
  resolve: { alias: { 'jsonc-parser': 'jsonc-parser/lib/esm/main.js' } },
  plugins: [programsAsText, withoutUnused, asCommonJs],
  // The re-exports of the index files form a cycle, so rolldown skips one of its optimizations and would warn in every
  // build. `bin/lib/bundle.js` groups the files that matter for the startup.
  checks: { ineffectiveChunkOptimization: false },
  output: {
    format: 'cjs',
    exports: 'named',
    dynamicImportInCjs: false,
    entryFileNames: '[name].js',
    chunkFileNames: 'shared/[name].js',
    keepNames: true,
  },
});
