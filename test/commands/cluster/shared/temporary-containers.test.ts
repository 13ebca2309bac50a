/** Which commands remove the temporary containers of other zkd processes. */
import { beforeEach, describe, expect, it } from 'vitest';
import { removeVolumeAfterAccess } from '../../../../src/cluster/observe/files/volume-access.js';
import { observe } from '../../../../src/cluster/observe/observe.js';
import { copyData } from '../../../../src/cluster/placement/copy-data.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { interceptEngine } from '../../../fakes/intercepted-engine.js';
import { runCommand } from '../../../support/run-command.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createBackupWorld, type BackupWorld } from '../../../support/worlds/backup-world.js';
import { describeOwners } from '../../../support/worlds/process-owners.js';

useFakeHostPorts();

/** An `unrecorded` owner is an older release. */
const OWNERS = ['running', 'killed', 'elsewhere', 'unrecorded'] as const;
const NOT_KNOWN_TO_RUN = OWNERS.slice(1);
const LOCK = 'zkd-zk-files';
const READER = 'zkd-zk.volumes-0123abcd';
const VOLUME = 'zkd-zk-1-data';

let world: BackupWorld;
beforeEach(async () => {
  world = await createBackupWorld();
});

const run = (verb: string, ...args: string[]) => runCommand(`cluster:${verb}`, ['zk', ...args], world);

async function addContainer(name: string, owner: (typeof OWNERS)[number], volume = VOLUME): Promise<string> {
  const owners = await describeOwners(world.engine);
  const labels = { 'zkd.backup-check': 'zk', ...(owner !== 'unrecorded' && { 'zkd.used-by': owners[owner] }) };
  return world.engine.createContainer({ name, image: 'zookeeper:3.9', labels, mounts: [{ volume, target: '/data' }] });
}

async function listTemporary(): Promise<string[]> {
  const containers = await world.engine.listContainers({ 'zkd.backup-check': true });
  return containers.map(({ name }) => name);
}

describe('on an ensemble that is down', () => {
  beforeEach(async () => {
    await run('down');
  });

  it('purge --dry-run does not disturb a concurrent df', async () => {
    let purge: ReturnType<typeof run> | undefined;
    const engine = interceptEngine(world.engine, async ({ method }) => {
      if (method !== 'startContainer') return;
      purge ??= run('purge', '--dry-run');
      await purge;
    });
    expect(await runCommand('cluster:df', ['zk'], { ...world, engine })).toMatchObject({ exitCode: 0 });
    expect(await purge).toMatchObject({ exitCode: 0 });
    expect(await listTemporary()).toEqual([]);
  });

  it.each([
    ['killed', 0, []],
    ['running', 61, [READER]],
    ['elsewhere', 59, [READER]],
    ['elsewhere', 61, []],
    ['unrecorded', 59, [READER]],
    ['unrecorded', 61, []],
  ] as const)('with an owner that is %s and an age of %i minutes, a purge leaves %j', async (owner, minutes, left) => {
    const container = world.engine.container(await addContainer(READER, owner));
    Object.assign(container, { createdAt: new Date(Date.now() - minutes * 60_000).toISOString() });
    expect(await run('purge', '--yes')).toMatchObject({ exitCode: 0 });
    expect(await listTemporary()).toEqual(left);
  });

  it.each(OWNERS)('down --volumes is not blocked by an owner that is %s', async (owner) => {
    await addContainer(LOCK, owner);
    await addContainer(READER, owner);
    expect(await run('down', '--volumes', '--yes')).toMatchObject({ exitCode: 0 });
    expect(await world.inventory()).toEqual([]);
  });

  describe('the replacement of a volume', () => {
    useQuickTime();

    it.each(NOT_KNOWN_TO_RUN)('is not blocked by a reader that is %s', async (owner) => {
      await addContainer(READER, owner);
      await removeVolumeAfterAccess(world.engine, 'zk', VOLUME);
      expect(await world.engine.listVolumes({ names: [VOLUME] })).toEqual([]);
    });
  });
});

it('rm --volumes removes only the temporary containers that mount the volumes of its members', async () => {
  await addContainer(LOCK, 'unrecorded');
  await addContainer(READER, 'running', 'zkd-zk-2-data');
  expect(await run('rm', '--member', '1', '--volumes', '--force', '--yes')).toMatchObject({ exitCode: 0 });
  expect(await listTemporary()).toEqual([READER]);
});

describe("a copy of a member's files", () => {
  const copy = async (): Promise<void> =>
    copyData(world.engine, { id: 1, mounts: [], to: 'copy' }, await observe(world.engine, 'zk'));

  it('is rejected while a running process holds the name of the files container', async () => {
    await addContainer(LOCK, 'running');
    await expect(copy()).rejects.toMatchObject({ code: 'conflict', details: { reason: 'claimed' } });
    expect(await listTemporary()).toEqual([LOCK]);
  });

  it.each(NOT_KNOWN_TO_RUN)('takes that name from an owner that is %s', async (owner) => {
    await addContainer(LOCK, owner);
    await copy();
    expect(await listTemporary()).toEqual([]);
  });
});
