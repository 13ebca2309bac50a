import { beforeEach, describe, expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { runCommand } from '../../support/run-command.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';

const taken = useFakeHostPorts();

let world: World;
beforeEach(() => {
  world = createWorld();
});

const up = (flags: string) => runCommand('cluster:up', [...flags.split(' '), '--yes'], world);
const listIds = async () => (await world.engine.listContainers({})).map(({ id }) => id);

async function listAdminAddresses() {
  const containers = await world.engine.listContainers({});
  return containers
    .flatMap(({ ports }) => ports.filter(({ containerPort }) => containerPort === 8080))
    .map(({ hostAddress, hostPort }) => `${hostAddress}:${hostPort}`)
    .sort();
}

describe('cluster up --admin-port', () => {
  it('publishes a port for each member, also for a later one, until it is set to none', async () => {
    expect((await up('--size 2 --admin-port 9000')).stdout).toContain('admin: http://127.0.0.1:9000/commands');
    expect((await up('--admin-port 9000')).stdout).toContain('already up to date');
    await up('--size 3');
    expect(await listAdminAddresses()).toEqual(['127.0.0.1:9000', '127.0.0.1:9001', '127.0.0.1:9002']);
    expect((await up('--admin-port none')).stdout).not.toContain('admin:');
    expect(await listAdminAddresses()).toEqual([]);
  });

  it.each([
    ['--admin-port 9100', 4, 'Port 127.0.0.1:9102 is taken'],
    ['--admin-port 9001', 4, 'Port 127.0.0.1:9001 is taken by container "zkd-zk-2"'],
    ['--size 5', 4, 'Port 127.0.0.1:9004 is taken'],
    ['--admin-port 2183', 2, 'overlaps the client ports'],
    ['--admin-port 65535', 2, 'too high'],
    ['--client-port 8079', 2, 'client port 8080'],
    ['--secure', 2, '--admin-port none'],
    ['--set admin.snapshot.enabled=true', 2, 'cannot be used with --admin-port'],
  ])('rejects a later %s before it changes anything', async (flags, exitCode, message) => {
    await up('--admin-port 9000');
    taken.add(9102).add(9004);
    const before = await listIds();
    expect(await up(flags)).toMatchObject({ exitCode, stderr: expect.stringContaining(message) as string });
    expect(await listIds()).toEqual(before);
    expect((await up('--size 3')).stdout).toContain('already up to date');
  });

  it.each(['--secure', '--swarm'])('creates nothing with %s', async (flag) => {
    const result = await up(`--admin-port 9000 ${flag}`);
    expect(result).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining(`cannot be used with ${flag}`) as string,
    });
    expect(await listIds()).toEqual([]);
  });

  it('is removed by the command that the rejection of --secure suggests', async () => {
    await up('--admin-port 9000');
    expect((await up('--secure --admin-port none')).exitCode).toBe(0);
    expect(await listAdminAddresses()).toEqual([]);
  });
});

describe('members that zkd 0.3.0 has replaced', () => {
  /** Creates containers as that release does: with all settings in the labels, but without their effects. */
  function createLikeOlderRelease() {
    const create = world.engine.createContainer.bind(world.engine);
    return vi.spyOn(world.engine, 'createContainer').mockImplementation((spec) => {
      const options = (spec.env?.['SERVER_JVMFLAGS'] ?? '').replaceAll(/ -D(logback|log4j|zookeeper\.admin)\S+/g, '');
      return create({ ...spec, env: { ...spec.env, SERVER_JVMFLAGS: options }, ports: spec.ports?.slice(0, 1) });
    });
  }

  it('are reported without an AdminServer, and up applies the settings again', async () => {
    const olderRelease = createLikeOlderRelease();
    await up('--admin-port 9000 --log-level warn');
    olderRelease.mockRestore();

    const status = await runCommand('cluster:status', ['--json'], world);
    expect(status.stdout).toContain('A change of settings (log-level, admin-port) has not reached members 1, 2');
    expect(status.stdout).not.toContain('http://');

    expect((await up('--dry-run')).stdout).toContain('log-level takes effect, admin-port takes effect');
    await up('--size 3');
    expect(await listAdminAddresses()).toHaveLength(3);
    expect((await up('--size 3')).stdout).toContain('already up to date');
  });
});
