import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { runCommand } from '../../../support/run-command.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';
import { CONNECT, createZnodeWorld, type ZnodeWorld } from '../../../support/worlds/znode-world.js';

useFakeHostPorts();

const LIMITS = '/zookeeper/quota/app/jobs/zookeeper_limits';
let world: ZnodeWorld;
beforeEach(() => {
  world = createZnodeWorld();
  world.znodes.put('/app/jobs/a');
  world.znodes.put('/app/zookeeper_limits');
});

const quotaZnodes = (): string[] => world.znodes.tree.paths.filter((path) => path.startsWith('/zookeeper/quota/'));

describe('a quota', () => {
  it('keeps its other limits exactly, and gets the usage znode that an interrupted zkCli.sh left out', async () => {
    world.znodes.put(LIMITS, { data: 'count=5,bytes=9223372036854775807' });
    await world.run('quota:set', ['/app/jobs', '--hard-count', '7']);
    expect(world.znodes.text(LIMITS)).toBe('count=5,bytes=9223372036854775807=;countHardLimit=7');
    expect(quotaZnodes()).toContain('/zookeeper/quota/app/jobs/zookeeper_stats');
  });

  it('is stored outside of the chroot, and removed with its last limit', async () => {
    const options = { env: { ZKD_CONNECT: `${CONNECT}/app` } };
    await world.run('quota:set', ['/jobs', '--count', '5', '--bytes', '1k'], options);
    await world.run('quota:rm', ['/jobs', '--count'], options);
    expect((await world.json('quota:get', [], options)).document).toMatchObject({
      quotas: [{ path: '/jobs', serverPath: '/app/jobs', limits: { count: null, bytes: 1024 } }],
    });
    await world.run('quota:rm', ['/jobs', '--bytes'], options);
    expect(quotaZnodes()).toEqual([]);
    expect(await world.run('quota:get', ['/jobs'], options)).toMatchObject({ exitCode: 3 });
  });

  it.each([
    ['/app', 4],
    ['/app/jobs/a', 4],
    ['/', 12],
    ['/zookeeper', 12],
    ['/app/zookeeper_limits', 12],
    ['/missing', 3],
  ])('on /app/jobs is the only one after an attempt on %s', async (path, exitCode) => {
    await world.run('quota:set', ['/app/jobs', '--count', '5']);
    const before = quotaZnodes();
    expect(await world.run('quota:set', [path, '--count', '5'])).toMatchObject({ exitCode });
    expect(quotaZnodes()).toEqual(before);
  });

  it('can be removed if its text is not valid', async () => {
    world.znodes.put(LIMITS, { data: 'count=many' });
    expect(await world.run('quota:get', [])).toMatchObject({ exitCode: 1 });
    expect(await world.run('quota:rm', ['/app/jobs'])).toMatchObject({ exitCode: 0 });
    expect(quotaZnodes()).toEqual([]);
  });
});

it('a hard quota is refused until the managed ensemble enforces quotas', async () => {
  const managed = { ...createWorld(), znodes: world.znodes };
  await managed.up({ explicitSettings: { size: 1 } });
  const set = (...argv: string[]) => runCommand('znode:quota:set', ['/app/jobs', '--cluster', 'zk', ...argv], managed);
  const refused = await set('--hard-count', '5', '--yes');
  expect(refused.exitCode).toBe(12);
  expect(refused.stderr).toContain('zkd cluster up zk --set enforceQuota=true');
  const dryRun = await set('--hard-bytes', '5', '--dry-run');
  expect(dryRun.exitCode).toBe(12);
  expect(dryRun.stdout).toContain('would have a hard limit');
  expect(quotaZnodes()).toEqual([]);
  expect((await set('--count', '5')).exitCode).toBe(0);
  await managed.up({ explicitSettings: { set: { enforceQuota: 'true' } }, yes: true });
  const accepted = await set('--hard-count', '5');
  expect(accepted.exitCode).toBe(0);
  expect(accepted.stderr).not.toContain('enforceQuota');
});
