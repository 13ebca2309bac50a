/** Runs every example of the `lb` commands unchanged, on a registry that has the services it names. */
// @module-tag openssl
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { writeBalancerFiles } from '../../../support/balancer-files.js';
import { createBalancerWorld } from '../../../support/worlds/balancer-world.js';
import { loadCommands } from '../../../support/commands.js';
import { signalsFromNow } from '../../../support/signals.js';

const home = process.cwd();
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-lb-examples-'));
  await writeBalancerFiles(folder);
  process.chdir(folder);
});
afterAll(async () => {
  process.chdir(home);
  await rm(folder, { recursive: true });
});

const examples = [...(await loadCommands())]
  .filter(([id]) => id.startsWith('lb:'))
  .flatMap(([id, { examples: list = [] }]) =>
    list.map((example) => [id.slice('lb:'.length), (example as { command: string }).command] as const),
  );

it.each(examples)('lb %s: %s', async (id, text) => {
  const world = await createBalancerWorld();
  for (const service of ['web', 'db']) await world.serve(service, `${service}-1`);
  if (id !== 'up') await world.run('up', ['web']);
  const argv = text.split(' ').slice(5);
  const isWatching = argv.includes('--watch');
  const send = signalsFromNow();
  const onOutput = (): void => {
    if (isWatching) setTimeout(() => send('SIGINT'), 20);
  };
  const { exitCode, stdout } = await world.run(id, argv, { onOutput });
  expect(exitCode).toBe(isWatching ? 130 : 0);
  if (!isWatching) expect(stdout).not.toBe('');
});
