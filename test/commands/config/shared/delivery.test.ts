import { writeFile } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { loadCommand } from '../../../support/commands.js';
import {
  env,
  fileOf,
  folder,
  PATH,
  sync,
  useConfigDelivery,
  world,
  worldOf,
} from '../../../support/fixtures/config-delivery.js';
import { runCommand, runJson } from '../../../support/run-command.js';
import { CONNECT } from '../../../support/worlds/znode-world.js';

useConfigDelivery();

describe('every example of these commands', () => {
  const home = process.cwd();
  beforeAll(() => process.chdir(folder));
  afterAll(() => process.chdir(home));
  const examples = ['sync', 'status'].map(async (id) =>
    ((await loadCommand(`config:${id}`)).examples ?? []).map(
      (example) => [id, (example as { command: string }).command] as const,
    ),
  );

  it('succeeds when it is run unchanged', async () => {
    for (const name of ['haproxy.cfg.hbs', 'nginx.conf.hbs']) await writeFile(name, '{{get "shop/color"}}');
    world.znodes.put('/config/shop/color', { data: 'blue' });
    for (const name of ['shop-1', 'proxy']) await world.serve('shop', name);
    for (const name of ['shop-1', 'proxy', 'web-1', 'web-2', 'web-3']) {
      const folders = ['/srv', '/etc', '/etc/haproxy', '/etc/nginx'].map((path) => ({
        path,
        mode: 0o755,
        uid: 0,
        gid: 0,
      }));
      await world.engine.writeFiles(name, folders);
    }
    await sync(['shop', '--service', 'web', '--path', '/srv/shop.json']);
    for (const [id, text] of (await Promise.all(examples)).flat()) {
      const words: readonly string[] = text.replace(/ \| .*$/, '').match(/'[^']*'|[^ ]+/g) ?? [];
      const argv = words.slice(words.indexOf('config') + 2).map((word) => word.replaceAll("'", ''));
      const { exitCode, stderr } = await runCommand(
        `config:${id}`,
        argv,
        worldOf(),
        env(argv.includes('--watch') ? { readerLeavesAfter: 0 } : {}),
      );
      expect(exitCode, `${text}\n${stderr}`).toBe(0);
    }
  });
});

describe('a dry run', () => {
  it('of config sync names the containers that need the file, and touches none', async () => {
    const targets = ['app', '--target', `web-1:${PATH}`];
    await sync(targets);
    const before = world.znodes.tree.zxid;
    const { exitCode, stdout } = await sync([...targets, '--target', `web-2:${PATH}`, '--watch', '--dry-run']);
    expect(exitCode).toBe(0);
    expect(stdout.split('\n')).toEqual([
      `web-1: already has ${PATH}`,
      `web-2: would deliver ${PATH}`,
      `Would update 1 of 2 containers (on ${CONNECT})`,
      '',
    ]);
    const signalled = await sync([...targets, '--signal', 'HUP', '--dry-run']);
    expect(signalled.stdout).toContain(`web-1: would deliver ${PATH} and send HUP\n`);
    expect(world.engine.calls.map(({ method }) => method)).not.toContain('killContainer');
    expect([fileOf('web-2'), world.znodes.tree.zxid]).toEqual([undefined, before]);
    expect((await sync(['app', '--target', `none:${PATH}`, '--dry-run'])).exitCode).toBe(3);
  });

  it('of config status shows the status without the files that it would forget', async () => {
    await sync(['app', '--service', 'web', '--path', '/kept']);
    await sync(['app', '--target', `web-1:${PATH}`, '--target', `web-2:${PATH}`]);
    await world.engine.removeContainer('web-2', { force: true });
    const before = world.znodes.tree.zxid;
    const argv = ['--prune', '--forget', `web-1:${PATH}`];
    const { document } = await runJson('config:status', [...argv, '--dry-run'], worldOf(), env());
    expect(document).toMatchObject({ dryRun: true, forgotten: [`web-1:${PATH}`, `web-2:${PATH}`, 'web-2:/kept'] });
    expect(world.znodes.tree.zxid).toBe(before);
    const real = await runJson('config:status', argv, worldOf(), env());
    expect(real.document).toEqual({ ...document, dryRun: false });
  });
});
