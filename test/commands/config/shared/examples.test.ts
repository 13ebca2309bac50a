/** Runs every example of the commands for keys unchanged, on a configuration that has the keys they name. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { loadCommand } from '../../../support/commands.js';
import { createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

let folder: string;
const home = process.cwd();
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-config-examples-'));
  process.chdir(folder);
  await writeFile('logo.png', Buffer.from([0x89, 0x50]));
  await writeFile('config.yaml', 'shop:\n  db.url: jdbc:shop\n');
});
afterAll(async () => {
  process.chdir(home);
  await rm(folder, { recursive: true });
});

let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld('config');
  world.znodes.put('/config/shop/db/url', { data: 'jdbc:shop' });
});

const IDS = ['set', 'get', 'ls', 'rm', 'watch', 'export', 'apply', 'diff'];
const commands = await Promise.all(
  IDS.map(async (id) => ({ id, examples: (await loadCommand(`config:${id}`)).examples ?? [] })),
);
const examples = commands.flatMap(({ id, examples: list }) =>
  list.map((example) => [id, (example as { command: string }).command] as const),
);

it.each(examples)('config %s: %s', async (id, text) => {
  // Take the last command of a pipe, or the one in a command substitution.
  const commandLine =
    text
      .split('<%= config.bin %> config ')
      .at(-1)
      ?.split(/ [|>] |\)/)[0] ?? '';
  const argv = commandLine.split(' ').slice(1);
  const change =
    id === 'watch' ? setTimeout(() => world.znodes.put('/config/shop/db/url', { data: 'x' }), 500) : undefined;
  const input = argv.includes('-') ? { input: (await world.run('export', [])).stdout } : {};
  const { exitCode, stderr } = await world.run(id, argv, { ...input, ...(change && { readerLeavesAfter: 0 }) });
  clearTimeout(change);
  expect(stderr).not.toMatch(/^Error/m);
  expect(exitCode).toBe(0);
});
