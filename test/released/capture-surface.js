// node test/released/capture-surface.js vN COMMIT: generates surface.json and json-fields.json from the sources of a
// release. They are the frozen record of what scripts rely on and what must keep working, so they are never regenerated
// from the current sources.
import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { format } from 'oxfmt';
import { build } from 'rolldown';

const root = fileURLToPath(new URL('../..', import.meta.url));
const here = join(root, 'test/released');
// The folder is inside the project, so that imports of the libraries resolve.
const folder = join(root, '.cache/released');

/**
 * The variables that zkd passes to commands and containers. The sources have no single list of them, so they are listed
 * here, and each one must occur in the sources.
 */
const PASSED_VARIABLES = [
  ...['ZKD_LOCK_PATH', 'ZKD_LOCK_NODE', 'ZKD_SESSION', 'ZKD_FENCING_TOKEN', 'ZKD_EVENT', 'ZKD_PATH', 'ZKD_RENDERED'],
  ...['ZOOKEEPER_CONNECT', 'CI_JOB_URL', 'BUILDKITE_BUILD_URL', 'CIRCLE_BUILD_URL', 'BUILD_URL'],
];

function unpack(commit) {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const archive = join(folder, 'sources.tar');
  execFileSync('git', ['archive', `--output=${archive}`, commit, 'src', 'package.json'], { cwd: root });
  execFileSync('tar', ['--extract', `--file=${archive}`, `--directory=${folder}`]);
}

/** Builds and loads the release's commands by id, its exit codes, and the functions that describe them. */
async function load() {
  const files = readdirSync(join(folder, 'src/commands'), { recursive: true }).filter((file) => file.endsWith('.ts'));
  const ids = files.map((file) => file.slice(0, -'.ts'.length)).sort();
  await build({
    input: {
      ...Object.fromEntries(ids.map((id) => [`commands/${id}`, join(folder, `src/commands/${id}.ts`)])),
      'exit-codes': join(folder, 'src/exit-codes.ts'),
      ...Object.fromEntries(['surface', 'json-types'].map((name) => [name, join(here, `${name}.ts`)])),
    },
    platform: 'node',
    moduleTypes: { '.sh': 'text', '.pl': 'text' },
    external: /^[^./]/,
    output: { dir: join(folder, 'built'), format: 'esm' },
    logLevel: 'warn',
  });
  const load = (name) => import(join(folder, 'built', `${name}.js`));
  const commands = await Promise.all(
    ids.map(async (id) => [id.replaceAll('/', ':'), (await load(`commands/${id}`)).default]),
  );
  return {
    commands: new Map(commands),
    ...(await load('exit-codes')),
    ...(await load('surface')),
    ...(await load('json-types')),
  };
}

/** Returns the surface in its stored form, in which a flag that many commands share is listed once. */
function compact({ commands, ...rest }) {
  const flags = {};
  const referenceTo = ([name, word]) => {
    for (let count = 1; ; count += 1) {
      const reference = count === 1 ? name : `${name}#${count}`;
      flags[reference] ??= word;
      if (JSON.stringify(flags[reference]) === JSON.stringify(word)) return reference;
    }
  };
  const isSet = ([, value]) => value !== false && value.length !== 0;
  const short = Object.entries(commands).map(([words, command]) => {
    const references = Object.entries(command.flags).map(referenceTo).join(' ');
    const lines = references.match(/.{1,110}(?= |$)/g).map((line) => line.trim());
    return [words, Object.fromEntries(Object.entries({ ...command, flags: lines }).filter(isSet))];
  });
  const sorted = Object.entries(flags).sort(([a], [b]) => (a < b ? -1 : 1));
  return { ...rest, flags: Object.fromEntries(sorted), commands: Object.fromEntries(short) };
}

async function write(name, content) {
  const file = join(here, release, name);
  const options = JSON.parse(readFileSync(join(root, '.config/oxfmt.json'), 'utf8'));
  mkdirSync(join(here, release), { recursive: true });
  writeFileSync(file, (await format(file, JSON.stringify(content), options)).code, { flag: 'wx' });
}

const [release, commit] = process.argv.slice(2);
if (commit === undefined) throw new Error('usage: node test/released/capture-surface.js vN COMMIT');
unpack(commit);
const { commands, EXIT_CODES, describeSurface, variablesIn, readJsonShapes } = await load();
const sources = join(folder, 'src/');
const { read, used } = variablesIn(sources);
const unknown = PASSED_VARIABLES.filter((name) => !used.has(name));
if (unknown.length > 0) throw new Error(`Not in the sources of ${commit}: ${unknown.join(', ')}`);
const surface = await describeSurface(commands, EXIT_CODES, []);
const ofFlags = new Set(
  Object.values(surface.commands).flatMap(({ flags }) => Object.values(flags).map(({ variable }) => variable)),
);
const variables = [...new Set([...[...read].filter((name) => !ofFlags.has(name)), ...PASSED_VARIABLES])].sort();
await write('surface.json', compact({ ...surface, variables }));
await write('json-fields.json', readJsonShapes(sources));
rmSync(folder, { recursive: true });
