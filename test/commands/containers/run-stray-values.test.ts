import { expect, it } from 'vitest';
import { createRegistryWorld } from '../../support/worlds/registry-world.js';

const SETTINGS = ['--service', 'web', '--port', '80', '--network', 'app'];

it.each(['--wait 30s', '--wait false', '--env A=1 SECRET=2', '--publish 8080:80 8443:443', '--tag blue green'])(
  "containers run does not take a stray value for the image's command: %s",
  async (flags) => {
    const world = await createRegistryWorld();
    expect(await world.run('run', ['web:1', ...SETTINGS, ...flags.split(' ')])).toMatchObject({ exitCode: 2 });
    expect(await world.engine.listContainers({})).toEqual([]);
    expect(await world.run('run', [...SETTINGS, 'web:1', 'true'])).toMatchObject({ exitCode: 0 });
  },
);

it('containers run needs "--" for a command after flags that follow the image', async () => {
  const world = await createRegistryWorld();
  const { exitCode, stderr } = await world.run('run', ['web:1', ...SETTINGS, './serve']);
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('after "--"')]);
  expect(await world.run('run', ['web:1', ...SETTINGS, '--', './serve'])).toMatchObject({ exitCode: 0 });
  expect(world.engine.container('web-1').spec.command).toEqual(['./serve']);
});
