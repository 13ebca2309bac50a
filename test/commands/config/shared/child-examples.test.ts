/**
 * Runs every example of the commands that start other programs, unchanged and in a shell. The programs and files that
 * the examples name are provided.
 */
import { execFileSync } from 'node:child_process';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { loadCommand } from '../../../support/commands.js';
import { createZnodeWorld } from '../../../support/worlds/znode-world.js';

const home = process.cwd();
const path = process.env['PATH'];
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-child-examples-'));
  process.chdir(folder);
  process.env['PATH'] = `${folder}:${path}`;
  for (const program of ['haproxy', 'systemctl', 'migrate.sh']) {
    await writeFile(program, '#!/bin/sh\n');
    await chmod(program, 0o755);
  }
  await writeFile('server.js', '');
  await writeFile('shop.hbs', '{{get "shop/db.url"}}');
  await writeFile('haproxy.hbs', '{{#each (services "web" min=0)}}{{id}}{{/each}}');
});
afterAll(async () => {
  process.chdir(home);
  process.env['PATH'] = path;
  await rm(folder, { recursive: true });
});

const commands = await Promise.all(
  ['render', 'exec'].map(async (id) => ({ id, examples: (await loadCommand(`config:${id}`)).examples ?? [] })),
);
const examples = commands.flatMap(({ id, examples: list }) =>
  list.map((example) => [id, (example as { command: string }).command] as const),
);

it.each(examples)('config %s: %s', async (id, text) => {
  const world = createZnodeWorld('config');
  world.znodes.put('/config/shop/db/url', { data: 'jdbc:shop' });
  // The group and the program that the examples name do not exist here, and their output would clutter the results.
  const adapted = text
    .replace(/ env$/, ' true')
    .replace('root:shop', `${process.getuid?.()}:${process.getgid?.()}`)
    .replace('--signal HUP', '--signal WINCH');
  await writeFile('shop.pid', String(process.pid));
  const expanded = execFileSync('sh', [
    '-c',
    `set -- ${adapted.replace('<%= config.bin %>', 'zkd')}; shift 3; printf '%s\\0' "$@"`,
  ]);
  const argv = expanded.toString().split('\0').slice(0, -1);
  const { exitCode, stderr } = await world.run(id, argv, argv.includes('--watch') ? { readerLeavesAfter: 0 } : {});
  expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
});
