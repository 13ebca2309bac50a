// Generates these files from the built code: oclif.manifest.json, the table of commands for suggestions, and the
// reference in docs.
// `--check` changes nothing and fails where a committed one is stale. The build must not run this: then the check
// would compare files that were just written.
import { execSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Plugin } from '@oclif/core/config';
import { createCommandTable } from '../../dist/cli/command-table/create.js';
import { referencePages } from './reference.js';

const COMMAND_TABLE = 'src/cli/command-table/commands.json';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (path) => (existsSync(join(root, path)) ? readFileSync(join(root, path), 'utf8') : '');

async function manifest() {
  // This is `oclif manifest` without its slow start and its update check. It ignores the existing manifest,
  // which would hide new commands.
  const plugin = new Plugin({
    children: [],
    errorOnManifestCreate: true,
    ignoreManifest: true,
    respectNoCacheDefault: true,
    root,
    type: 'core',
  });
  await plugin.load();
  // oclif reads the folders concurrently, so the order of its commands varies.
  const commands = Object.fromEntries(
    Object.entries(plugin.manifest.commands).sort(([a], [b]) => a.localeCompare(b, 'en')),
  );
  return `${JSON.stringify({ ...plugin.manifest, commands }, null, 2)}\n`;
}

const manifestText = await manifest();
const pages = referencePages(JSON.parse(manifestText), JSON.parse(read('package.json')));
const commandTable = createCommandTable(Object.values(JSON.parse(manifestText).commands));
const files = {
  'oclif.manifest.json': manifestText,
  [COMMAND_TABLE]: `${JSON.stringify(commandTable, null, 2)}\n`,
  ...Object.fromEntries(Object.entries(pages).map(([path, text]) => [`docs/${path}`, text])),
};
const stale = Object.entries(files).filter(([path, text]) => read(path) !== text);
if (process.argv.includes('--check')) {
  for (const [path] of stale) console.error(`${path} is stale: run npm run generate and commit it`);
  process.exitCode = stale.length > 0 ? 1 : 0;
} else {
  for (const [path, text] of stale) writeFileSync(join(root, path), text);
  // The table is part of the build.
  if (stale.some(([path]) => path === COMMAND_TABLE)) execSync('npm run build', { cwd: root, stdio: 'inherit' });
}
