/** Every spelling of a flag has the same effect. */
import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { createChangeWorld } from '../support/worlds/change-world.js';

useFakeHostPorts();

describe('a flag in a group of short flags', () => {
  it.each(['-p -f keys.yaml', '-pf keys.yaml', '-pfkeys.yaml', '-pf=keys.yaml'])(
    'conflicts with an argument in "%s"',
    async (flags) => {
      const { run } = await createChangeWorld();
      const { exitCode, mutations } = await run('znode:create', `/x data ${flags}`);
      expect({ exitCode, mutations }).toEqual({ exitCode: 2, mutations: [] });
    },
  );

  it.each(['-R -y -q', '-ryq', '-qRy'])('makes the command quiet in "%s"', async (flags) => {
    const { run } = await createChangeWorld();
    const { exitCode, stderr } = await run('znode:rm', `/app ${flags}`, { env: { ZKD_DRY_RUN: '1' } });
    expect({ exitCode, stderr }).toEqual({ exitCode: 0, stderr: '' });
  });

  it('overrides the variable of its alternative', async () => {
    const { run } = await createChangeWorld();
    const { openings } = await run('cluster:ls', '-qH tcp://a:2375', { env: { ZKD_CONTEXT: 'other' } });
    expect(openings).toEqual([{ dockerHost: 'tcp://a:2375' }]);
  });

  it.each(['-qw --timeout soon', '-qw --timeout'])('keeps a failure on one line in "%s"', async (flags) => {
    const { run } = await createChangeWorld();
    const { exitCode, stdout } = await run('cluster:status', `--json ${flags}`);
    expect({ exitCode, lines: stdout.trim().split('\n').length }).toEqual({ exitCode: 2, lines: 1 });
  });

  it('makes every line of the shell quiet', async () => {
    const { run } = await createChangeWorld();
    const { stdout, stderr } = await run('znode:shell', '-yq', { input: 'create /x\n' });
    expect({ stdout, stderr }).toEqual({ stdout: '/x\n', stderr: '' });
  });
});

it('an ensemble with the name of a four-letter word does not make a query a change', async () => {
  const { run, prepare } = await createChangeWorld();
  await prepare('remote:add', 'crst --connect 127.0.0.1:2181 --protect');
  expect(await run('cluster:query', 'srvr crst')).toMatchObject({ exitCode: 0 });
  expect(await run('cluster:query', '--json crst crst')).toMatchObject({ exitCode: 2 });
});
