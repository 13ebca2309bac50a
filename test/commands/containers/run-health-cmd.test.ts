import { describe, expect, it } from 'vitest';
import { createRegistryWorld } from '../../support/worlds/registry-world.js';

const RUN = ['web:1', '--service', 'web', '--port', '80', '--network', 'app', '--connect', 'zk:2181', '--health-cmd'];

async function readHealthTest(command: string): Promise<readonly string[] | undefined> {
  const world = await createRegistryWorld();
  expect(await world.run('run', [...RUN, command])).toMatchObject({ exitCode: 0 });
  return (await world.engine.readSpec('web-1')).healthCheck?.test;
}

describe('containers run --health-cmd', () => {
  it.each(['[ ! -e /tmp/down ]', '[[ -e /ok ]] || exit 1', '[ "$(cat /state)" = "a,b" ]'])(
    'passes %s to the shell',
    async (command) => expect(await readHealthTest(command)).toEqual(['CMD-SHELL', command]),
  );

  it.each(['["check"]', '[ "check" ]'])('runs the JSON array %s without a shell', async (command) => {
    expect(await readHealthTest(command)).toEqual(['CMD', 'check']);
  });

  it.each(['[ "curl", "-f", ]', "[ 'curl', '-f' ]", '[ curl, -f ]', "[ 'check' ]", '[ 1 ]', '[ ]'])(
    'rejects the invalid array %s',
    async (command) => {
      const world = await createRegistryWorld();
      const { exitCode, stderr } = await world.run('run', [...RUN, command]);
      expect([exitCode, stderr]).toEqual([2, expect.stringContaining('Health check')]);
    },
  );
});
