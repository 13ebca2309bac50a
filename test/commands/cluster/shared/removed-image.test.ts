/** An ensemble whose image the engine has dropped, as the containerd store does at a rebuild. */
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { runCommand, runJson } from '../../../support/run-command.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createBackupWorld, useFolder } from '../../../support/worlds/backup-world.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { loseData } from '../../../support/scenarios/lost-members.js';

useFakeHostPorts();
useQuickTime();
const inFolder = useFolder();

it('a backup needs no image, and says that no server has loaded it', async () => {
  const world = await createBackupWorld();
  world.engine.removeImages();
  const { document, stderr } = await runJson('cluster:backup', [inFolder('zk.tar.gz')], world);
  expect(document).toMatchObject({ backup: { zxid: '0x100000007', znodes: null } });
  expect(stderr).toContain('did not load them');
});

describe('after a rebuild of the image', () => {
  let world: World;
  const build = (version = '3.9.3') =>
    world.engine.addImage('own:1', { labels: { 'zkd.zookeeper.version': version }, env: { ZOO_CONF_DIR: '/conf' } });
  const up = (flags = '') => runCommand('cluster:up', `zk --yes ${flags}`.trim().split(' '), world);
  const containerIds = async () => (await world.engine.listContainers({})).map(({ id }) => id);

  async function expectNewImage(size: number) {
    const image = await world.engine.findImage('own:1');
    const containers = await world.engine.listContainers({});
    expect(containers.map(({ imageId }) => imageId)).toEqual(Array.from({ length: size }, () => image?.id));
  }

  beforeEach(async () => {
    world = createWorld();
    build();
    await up('--image own:1');
    build();
  });

  it('up and restart keep the containers', async () => {
    const before = await containerIds();
    expect(await up()).toMatchObject({ exitCode: 0 });
    expect(await runCommand('cluster:restart', ['zk'], world)).toMatchObject({ exitCode: 0 });
    expect(await containerIds()).toEqual(before);
  });

  it('a rescue names the new image in its dry run, and finishes with it', async () => {
    await loseData(world, [1, 2]);
    expect((await runCommand('cluster:rescue', ['zk', '--dry-run'], world)).stderr).toContain('The members get');
    expect(await runCommand('cluster:rescue', ['zk', '--yes'], world)).toMatchObject({ exitCode: 0 });
    await expectNewImage(3);
  });

  it.each([
    ['no image', () => world.engine.removeImages(), 5],
    ['an older release', () => build('3.8.0'), 12],
  ])('a rescue with %s changes nothing', async (_, prepare, exitCode) => {
    await loseData(world, [1, 2]);
    prepare();
    const before = await world.inventory();
    const result = await runCommand('cluster:rescue', ['zk', '--yes'], world);
    expect(result).toMatchObject({ exitCode, stderr: expect.stringContaining('Build or pull "own:1"') as string });
    expect(await world.inventory()).toEqual(before);
  });

  it('up rejects an older release, also if no member runs', async () => {
    await world.down();
    build('3.8.0');
    const { exitCode, stderr } = await up();
    expect(exitCode).toBe(12);
    expect(stderr).toContain('--image IMAGE');
    expect(await containerIds()).toEqual([]);
  });

  it('a failed update does not suggest the image that is gone', async () => {
    world.engine.onStart = (container) => world.engine.exit(container.id, 1);
    const { stderr } = await up('--image own:1 --timeout 5s');
    expect(stderr).toContain('build the previous image again');
    expect(stderr).not.toContain('sha256:');
  });

  it('a rotation of the keys does not start', async () => {
    await world.down({ volumes: true });
    await up('--image own:1 --secure --size 1');
    build();
    expect(await up('--rotate-keys')).toMatchObject({ exitCode: 5 });
    expect(await world.up()).toMatchObject({ changed: false });
  });

  it('up with the same --image has nothing to do if no image has that name', async () => {
    world.engine.removeImages();
    expect(await world.up({ explicitSettings: { image: 'own:1' } })).toMatchObject({ changed: false });
  });

  it.each([
    ['--heap 300m', 3],
    ['--size 5', 5],
  ])('up %s changes nothing, and works after the suggested update', async (flags, size) => {
    const before = await world.inventory();
    const { exitCode, stderr } = await up(flags);
    expect(exitCode).toBe(5);
    expect(stderr).toContain('zkd cluster up zk --image own:1');
    expect(await world.inventory()).toEqual(before);
    expect(await world.up()).toMatchObject({ changed: false });
    expect(await up('--image own:1')).toMatchObject({ exitCode: 0 });
    expect(await up(flags)).toMatchObject({ exitCode: 0 });
    await expectNewImage(size);
  });

  it.each([
    [1, 3],
    [3, 3],
    [2, 5],
  ])('up recreates member %i with a size of %i, and updates the others', async (id, size) => {
    await world.engine.removeContainer(`zkd-zk-${id}`, { force: true });
    const { exitCode, stderr } = await up(`--size ${size}`);
    expect(exitCode, stderr).toBe(0);
    expect(stderr).toContain('The members get the image that now has this name');
    await expectNewImage(size);
  });
});
