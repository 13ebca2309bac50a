/** Runs every help example of the znode commands unchanged, on a tree that has the znodes that they name. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { loadCommands } from '../../../support/commands.js';
import type { RunOptions } from '../../../support/run-command.js';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

let folder: string;
const home = process.cwd();
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-znode-examples-'));
  process.chdir(folder);
  await writeFile('logo.png', Buffer.from([0x89, 0x50]));
});
afterAll(async () => {
  process.chdir(home);
  await rm(folder, { recursive: true });
});

let world: ZnodeWorld;
beforeEach(async () => {
  world = createZnodeWorld();
  world.znodes.put('/app/config', { data: '{"color":"blue"}' });
  world.znodes.put('/app/logo', { data: 'logo' });
  for (const id of [1, 2, 3]) world.znodes.put(`/brokers/ids/${id}`);
  await world.run('export', ['/app', 'app.jsonl']);
  await world.run('export', ['/app', '--dir', 'conf']);
  await world.run('quota:set', ['/app', '--count', '100']);
});

const examples = [...(await loadCommands())]
  // These two need the files of a server: test/e2e/znode/undo.test.ts.
  .filter(([id]) => /^znode:(?!history|restore)/.test(id))
  .flatMap(([id, { examples: list = [] }]) =>
    list.map((example) => [id.slice('znode:'.length), (example as { command: string }).command] as const),
  );

/** Splits a line into words like a shell, as far as the examples need it. */
const shellWords = (line: string): string[] =>
  (line.match(/(?:'[^']*'|[^\s'])+/g) ?? []).map((word) => word.replaceAll("'", ''));

it.each(examples)('znode %s: %s', async (id, text) => {
  const [before = '', after = ''] = text.split('<%= config.bin %> ');
  const env = Object.fromEntries(
    shellWords(before).map((word) => word.split(/=(.*)/s).slice(0, 2) as [string, string]),
  );
  // This stands in for a nano that is closed without a change.
  const editor = env['VISUAL'] === undefined ? env : { VISUAL: 'true' };
  const [commandLine = ''] = after.split(/ [|>] /);
  const argv = shellWords(commandLine).slice(1 + id.split(':').length);
  const isWatch = id === 'watch';
  let isChanged = false;
  const onOutput: RunOptions['onOutput'] = ({ stderr }) => {
    if (!isWatch || isChanged || !stderr.includes('Watching')) return;
    isChanged = true;
    world.znodes.put('/app/config', { data: 'x' });
  };
  const separatorIndex = argv.indexOf('--');
  // The command ends the watch by failing with 42, but only after the example's script has succeeded.
  const ending =
    isWatch && separatorIndex !== -1
      ? [...argv.slice(0, separatorIndex), '--', 'sh', '-c', `${argv.at(-1) ?? ''} && exit 42`]
      : argv;
  const leaves = isWatch ? { readerLeavesAfter: 0 } : {};
  const { exitCode, stderr } = await world.run(id, ending, { env: editor, onOutput, ...leaves });
  expect(stderr).not.toMatch(/^Error/m);
  expect(exitCode).toBe(separatorIndex === -1 ? 0 : 42);
});
