/** Which ensemble is the default beside one of which only volumes are left, and what a stopped one reports. */
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { createTargetWorld, STAGING, ZK } from '../support/worlds/target-world.js';

useFakeHostPorts();
useQuickTime();

let world: Awaited<ReturnType<typeof createTargetWorld>>;
beforeEach(async () => {
  world = await createTargetWorld();
});

describe('beside an ensemble without containers', () => {
  beforeEach(async () => {
    await world.down({ name: 'staging' });
  });

  it.each(['containers ls', 'lock inspect', 'znode ls /', 'znode find /'])('"%s" reads the other one', async (line) => {
    expect(await world.contact(line)).toMatchObject({ exitCode: 0, opened: ['zk'] });
  });

  it.each([
    'cluster env',
    'znode create /a',
    'znode rm /a --dry-run',
    'znode find / --name a --delete',
    'znode shell',
    'znode watch / -- true',
    'config exec shop -- true',
    'lock run /a -- true',
    'cluster exec -- true',
    'cluster start',
  ])('"%s" still needs a name', async (line) => {
    const result = await world.contact(line);
    expect(result).toMatchObject({ exitCode: 2, opened: [] });
    expect(result.stderr).toContain('several ensembles');
    expect(result.stderr).toContain('export ZKD_CLUSTER=NAME');
  });
});

it('a stopped ensemble still counts as a second one', async () => {
  await world.stop({ name: 'staging' });
  expect(await world.contact('containers ls')).toMatchObject({ exitCode: 2, opened: [] });
});

it.each(['cluster query srvr', 'cluster top --count 1'])('"%s" says that the ensemble is stopped', async (line) => {
  await world.stop({ name: 'staging' });
  const stderr = 'Error: Ensemble "staging" is stopped\nTry:   zkd cluster start staging\n';
  expect(await world.contact(`${line} --cluster staging`)).toMatchObject({ exitCode: 6, stderr });
});

describe('a refused connection', () => {
  const details = { reason: 'connection-lost' } as const;
  const openError = new ZkdError('zookeeper-unavailable', 'The connection was refused', { details });
  const readError = async (line: string): Promise<unknown> =>
    (JSON.parse((await world.contact(`${line} --json`, { openError })).stdout) as { error: unknown }).error;

  it.each(['', `ZKD_CONNECT=${STAGING}/app `])('is explained by a stop, with the variables "%s"', async (variable) => {
    await world.stop({ name: 'staging' });
    expect(await readError(`${variable}ZKD_CLUSTER=staging znode ls /`)).toMatchObject({
      exitCode: 6,
      message: 'Ensemble "staging" is stopped',
      suggestions: ['zkd cluster start staging'],
      details,
    });
  });

  it('leads to "cluster up" if only the volumes are left', async () => {
    await world.down({ name: 'staging' });
    const error = await readError('znode ls / --cluster staging');
    expect(error).toMatchObject({ exitCode: 6, suggestions: ['zkd cluster up staging'] });
  });

  it.each(['znode ls / --cluster zk', `ZKD_CLUSTER=staging znode ls / --connect ${ZK}`])(
    'is not blamed on another, stopped ensemble in "%s"',
    async (line) => {
      await world.stop({ name: 'staging' });
      expect(await readError(line)).toMatchObject({ message: openError.message });
    },
  );
});
