/**
 * The files that describe the JSON documents follow the types in the sources. `test/support/run-command.ts` checks the
 * documents that tests really print.
 */
import { readFileSync } from 'node:fs';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { BUILTINS } from '../../src/cli/shell/builtins.js';
import { REASONS } from '../../src/reasons.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { jsonFieldsTable } from '../support/json/json-help.js';
import { jsonPage } from '../support/json/json-page.js';
import { templateFieldsTable } from '../support/json/json-template-fields.js';
import { readJsonShapes } from '../support/json/json-types.js';
import { flagsOf, loadCommands } from '../support/commands.js';
import { createLockWorld, enqueue } from '../support/worlds/lock-world.js';

useFakeHostPorts();

const shapes = readJsonShapes(fileURLToPath(new URL('../../src/', import.meta.url)));

const summaries = Array.from(await loadCommands(), ([id, command]) => ({
  name: id.replaceAll(':', ' '),
  flags: Object.keys(flagsOf(command)),
}));
const commands = summaries.map(({ name }) => name);
const inShell = (name: string): string => `znode shell: ${name}`;

/** The shell prints only the documents of the commands that it runs, and some of those have no result. */
const WITHOUT_DOCUMENT = ['znode shell', ...['cd', 'addauth', 'sync', 'close', 'connect', 'exit', 'quit'].map(inShell)];

it('every command has its document listed, or is known to have none', () => {
  const all = [...commands, ...Array.from(BUILTINS.keys(), inShell)];
  const unlisted = all.filter((command) => !(command in shapes.results || command in shapes.lines));
  expect(unlisted).toEqual(WITHOUT_DOCUMENT);
});

it('every command that can stream has its lines listed, even if it also has a result', () => {
  const streaming = commands.filter((command) => {
    const file = new URL(`../../src/commands/${command.replaceAll(' ', '/')}.ts`, import.meta.url);
    return /\b(isStream|Streamed)\b/.test(readFileSync(file, 'utf8'));
  });
  expect(streaming.filter((command) => !(command in shapes.lines))).toEqual(['znode shell']);
});

it('all types have names that a reader can tell apart, and no field is untyped', () => {
  expect(Object.keys({ ...shapes.objects, ...shapes.values }).filter((name) => /\d$/.test(name))).toEqual([]);
  expect(JSON.stringify(shapes).match(/"[^"]+":"[^"]*anything[^"]*"/g)).toEqual(['"details":"{anything}"']);
});

it('every reason that an error can have is explained in a sentence', () => {
  const meanings = Object.values(REASONS).flatMap((section) => Object.entries<string>(section));
  const explained = meanings.filter(([, meaning]) => /^\S+ .+\.$/.test(meaning)).map(([reason]) => reason);
  const types = Object.values(shapes.details).flatMap((fields) => fields['reason?']?.split(' | ') ?? []);
  const reasons = types.flatMap((type) => shapes.values[type] ?? type.replaceAll("'", ''));
  expect(reasons).toContain('claimed');
  expect(reasons.filter((reason) => !explained.includes(reason))).toEqual([]);
});

// Out of date after a change of a document: `npm run test:surface` writes it again.
it('docs/json.md describes the documents as they are', async () => {
  await expect(jsonPage(shapes)).toMatchFileSnapshot('../../docs/json.md');
});

it('printed documents are checked against the fields as they are', async () => {
  await expect(`${JSON.stringify(shapes, null, 2)}\n`).toMatchFileSnapshot('../support/json/json-fields.json');
});

it('the help lists the fields as they are', async () => {
  await expect(jsonFieldsTable(commands, shapes)).toMatchFileSnapshot('../../src/cli/help/json-fields.json');
});

it('templates know the fields as they are', async () => {
  await expect(templateFieldsTable(summaries, shapes)).toMatchFileSnapshot('../../src/cli/output/template/fields.json');
});

it('the --result file has all its fields if zkd itself fails', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-result-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const world = await createLockWorld();
  const path = '/locks/job';
  const file = join(folder, 'result.json');
  world.znodes.put(path);
  await enqueue(await world.client('worker-1'), path);
  await world.run('lock:run', [path, '--no-wait', '--result', file, '--', 'true']);
  const held = { path, node: null, acquiredMs: null, heldMs: 0, token: null, reason: 'timeout' };
  const error = { code: 'timeout', exitCode: 7, details: { path, reason: 'held' } };
  expect(JSON.parse(await readFile(file, 'utf8'))).toMatchObject({ ...held, source: 'zkd', code: 7, error });
});
