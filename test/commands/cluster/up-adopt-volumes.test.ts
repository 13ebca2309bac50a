/** `cluster up --adopt-volumes` on fakes. The scripts run for real in test/e2e/cluster/adopt.test.ts. */
import { posix } from 'node:path';
import { describe, expect, it } from 'vitest';
import { adoptAndBringUp } from '../../../src/cluster/actions/up/adopt.js';
import { UP_WITH_STORED_SETTINGS } from '../../../src/cluster/actions/up/up.js';
import FILL_VOLUMES from '../../../src/cluster/apply/fill-volumes.sh';
import SAVE_VOLUMES from '../../../src/cluster/apply/save-volumes.sh';
import { isNeverStarted, observe } from '../../../src/cluster/observe/observe.js';
import type { FakeContainer } from '../../fakes/fake-engine.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { runCommand, runJson } from '../../support/run-command.js';
import { createWorld, TEST_IMAGE, type World } from '../../support/worlds/ensemble-world.js';
import { killAtEachStep } from '../../support/worlds/kill-at-each-step.js';

useFakeHostPorts();
useQuickTime();

/** The content of files, by paths such as /volumes/zkd-zk-1-data/myid. */
type Files = Map<string, Buffer>;

const ADOPT = ['zk', '--adopt-volumes'];
const volumeOf = (path: string): string => path.split('/')[2] ?? '';
const only = (files: Files, pattern: RegExp): Files => new Map([...files].filter(([path]) => pattern.test(path)));

function putFile({ files }: FakeContainer, path: string, content: Buffer): void {
  const folders = posix.dirname(path).split('/');
  for (let depth = 2; depth <= folders.length; depth += 1)
    files.put({ path: folders.slice(0, depth).join('/'), mode: 0o755, uid: 1000, gid: 1000 });
  files.put({ path, content, mode: 0o600, uid: 1000, gid: 1000 });
}

async function withVolumes<T>({ engine }: World, volumes: string[], work: (container: FakeContainer) => T): Promise<T> {
  const mounts = volumes.map((volume) => ({ volume, target: `/volumes/${volume}`, noCopy: true }));
  const id = await engine.createContainer({ name: 'copier', image: TEST_IMAGE, network: 'none', mounts });
  const result = work(engine.container(id));
  await engine.removeContainer(id, { anonymousVolumes: true });
  return result;
}

async function readVolumes(world: World): Promise<Files> {
  const volumes = (await world.engine.listVolumes({}))
    .map(({ name }) => name)
    .filter((name) => name.startsWith('zkd-'));
  return withVolumes(world, volumes, ({ files }) => files.files('/volumes'));
}

/** Returns the files of an ensemble that was never changed. Each data volume has a file that only it has. */
async function filesOfEnsemble(size = 3): Promise<Files> {
  const world = createWorld();
  await world.up({ explicitSettings: { size, heapBytes: 72 * 2 ** 20 } });
  await world.down();
  const files = await readVolumes(world);
  for (let id = 1; id <= size; id += 1) files.set(`/volumes/zkd-zk-${id}-data/own`, Buffer.from(`of ${id}`));
  return files;
}

const copyInto = (world: World, files: Files): Promise<void> =>
  withVolumes(world, [...new Set([...files.keys()].map(volumeOf))], (container) => {
    for (const [path, content] of files) putFile(container, path, content);
  });

/** Does what the scripts of an adoption do. Returns undefined for other commands. */
function runScript(container: FakeContainer, script: string | undefined): number | undefined {
  const { files } = container;
  const isComplete = files.get('/copy/complete') !== undefined;
  if (script === SAVE_VOLUMES) {
    if (isComplete) return 3;
    for (const [path, content] of files.files('/volumes')) putFile(container, `/copy${path}`, content);
    const volumes = [...container.volumes.values()].filter((volume) => /^zkd-zk-\d/.test(volume));
    putFile(container, '/copy/complete', Buffer.from(`${volumes.join('\n')}\n`));
    return 0;
  }
  if (script !== FILL_VOLUMES) return undefined;
  if (!isComplete) return 3;
  for (const [path, content] of files.files('/copy/volumes')) putFile(container, path.slice('/copy'.length), content);
  return 0;
}

/** Creates an engine with the files in volumes that have no labels. The scripts in `failing` find a full disk. */
async function createNewMachine(files: Files, failing?: Set<string>): Promise<World> {
  const world = createWorld();
  const { onExec } = world.engine;
  world.engine.onExec = (container, options) => {
    const script = options.command[2];
    if (failing?.has(script ?? '')) return { exitCode: 1, stderr: Buffer.from('No space left on device\n') };
    const exitCode = runScript(container, script);
    return exitCode === undefined ? (onExec?.(container, options) ?? {}) : { exitCode };
  };
  await copyInto(world, files);
  return world;
}

async function expectAdopted(world: World, files: Files, where?: string): Promise<void> {
  expect(await runCommand('cluster:status', ['zk'], world), where).toMatchObject({ exitCode: 0 });
  expect((await observe(world.engine, 'zk')).record?.settings.heapBytes, where).toBe(72 * 2 ** 20);
  expect(only(await readVolumes(world), /\/(own|zkd-super)$/), where).toEqual(only(files, /\/(own|zkd-super)$/));
  const leftovers = (await world.inventory()).filter((entry) => /adoption|-files|\.volumes-/.test(entry));
  expect(leftovers, where).toEqual([]);
}

async function expectRejected(world: World, error: object, args = ADOPT): Promise<void> {
  const before = await world.inventory();
  for (const flags of [['--dry-run'], []])
    expect((await runJson('cluster:up', [...args, ...flags], world)).document).toMatchObject({ error });
  expect(await world.inventory()).toEqual(before);
}

describe('volumes without labels', () => {
  it.each([
    ['cluster:up', ['zk'], 4],
    ['cluster:status', ['zk'], 3],
    ['cluster:start', ['zk'], 3],
    ['cluster:status', [], 2],
    ['cluster:ls', [], 0],
  ])('make %s %j suggest their adoption', async (command, args, exitCode) => {
    const world = await createNewMachine(await filesOfEnsemble(1));
    const stderr = expect.stringContaining('zkd cluster up zk --adopt-volumes') as string;
    expect(await runCommand(command, args, world)).toMatchObject({ exitCode, stderr });
  });

  it('are not suggested for an ensemble of another name', async () => {
    const world = await createNewMachine(await filesOfEnsemble(1));
    expect((await runCommand('cluster:status', ['other'], world)).stderr).not.toContain('--adopt-volumes');
  });
});

describe('cluster up --adopt-volumes', () => {
  it('changes nothing in a dry run, then brings the ensemble back, and then has nothing to do', async () => {
    const files = await filesOfEnsemble();
    const world = await createNewMachine(files);
    const before = await world.inventory();
    const { document } = await runJson('cluster:up', [...ADOPT, '--dry-run'], world);
    expect(document['plan']).toContain('recreate volume zkd-zk-3-datalog with labels and its files');
    expect(await world.inventory()).toEqual(before);

    expect(await runJson('cluster:up', ADOPT, world)).toMatchObject({ exitCode: 0, document: { changed: true } });
    await expectAdopted(world, files);
    expect(await runJson('cluster:up', ADOPT, world)).toMatchObject({ exitCode: 0, document: { changed: false } });
  });

  it('is finished by the same command after a kill at any step, and starts no incomplete member', async () => {
    const files = await filesOfEnsemble(1);
    await killAtEachStep(
      () => createNewMachine(files),
      (context) => adoptAndBringUp({ ...UP_WITH_STORED_SETTINGS, name: 'zk', timeoutMs: 300 }, context),
      async (world, where) => {
        expect(isNeverStarted(await observe(world.engine, 'zk', { isAdopting: true })), where).toBe(false);
        if ((await world.inventory()).includes('volume zkd-zk.adoption'))
          expect(await runCommand('cluster:up', ['zk'], world), where).toMatchObject({ exitCode: 12 });
        expect(await runCommand('cluster:up', ADOPT, world), where).toMatchObject({ exitCode: 0 });
        await expectAdopted(world, files, where);
      },
      1,
    );
  });

  it('leaves the volumes as they were if their files cannot be saved', async () => {
    const files = await filesOfEnsemble(1);
    const world = await createNewMachine(files, new Set([SAVE_VOLUMES]));
    const before = await world.inventory();
    const stderr = expect.stringContaining('No space left on device') as string;
    expect(await runCommand('cluster:up', ADOPT, world)).toMatchObject({ exitCode: 1, stderr });
    expect(await world.inventory()).toEqual(before);
    expect(await readVolumes(world)).toEqual(files);
  });

  it('protects the saved files from down if the new volumes cannot be filled', async () => {
    const files = await filesOfEnsemble(1);
    const failing = new Set([FILL_VOLUMES]);
    const world = await createNewMachine(files, failing);
    expect(await runCommand('cluster:up', ADOPT, world)).toMatchObject({ exitCode: 1 });
    expect(await runCommand('cluster:down', ['zk', '--volumes'], world)).toMatchObject({ exitCode: 12 });
    failing.clear();
    expect(await runCommand('cluster:up', ADOPT, world)).toMatchObject({ exitCode: 0 });
    await expectAdopted(world, files);
  });

  it('starts no member until a quorum has its volumes, which can be copied later', async () => {
    const files = await filesOfEnsemble();
    const world = await createNewMachine(only(files, /zkd-zk-1-/));
    const stderr = expect.stringMatching(/not copied: zkd-zk-2-conf/) as string;
    expect(await runCommand('cluster:up', ADOPT, world)).toMatchObject({ exitCode: 12, stderr });
    expect(await world.engine.listContainers({})).toEqual([]);

    await copyInto(world, only(files, /zkd-zk-[23]-/));
    expect(await runCommand('cluster:up', ADOPT, world)).toMatchObject({ exitCode: 0 });
    await expectAdopted(world, files);
  });

  it('does not create an empty ensemble', () => expectRejected(createWorld(), { exitCode: 3 }));

  it('suggests an import if the volumes have no record', async () => {
    const world = await createNewMachine(only(await filesOfEnsemble(1), /(?<!zkd-record)$/));
    const suggestions = [expect.stringContaining('--from-volume zkd-zk-1-data --from-volume zkd-zk-1-datalog')];
    await expectRejected(world, { exitCode: 12, suggestions });
  });

  it('rejects volumes of two ensembles', async () => {
    const files = new Map([...(await filesOfEnsemble()), ...only(await filesOfEnsemble(), /zkd-zk-3-/)]);
    files.set('/volumes/zkd-zk-2-conf/zkd-progress', Buffer.from('{"version":1,"ensemble":"another"}'));
    const details = { volumes: ['zkd-zk-2-conf', 'zkd-zk-3-data'] };
    await expectRejected(await createNewMachine(files), { exitCode: 12, details });
  });

  it('rejects volumes of another ensemble than the one that exists', async () => {
    const world = await createNewMachine(only(await filesOfEnsemble(), /zkd-zk-3-/));
    await world.up({ explicitSettings: { size: 1 } });
    await expectRejected(world, { exitCode: 12 });
  });

  it('rejects volumes that were renamed', async () => {
    const files = [...(await filesOfEnsemble(1))].map(([path, file]) => [path.replace('-zk-', '-new-'), file] as const);
    const error = { exitCode: 12, details: { original: 'zk' } };
    await expectRejected(await createNewMachine(new Map(files)), error, ['new', '--adopt-volumes']);
  });

  it('rejects the record of a newer zkd', async () => {
    const files = await filesOfEnsemble(1);
    const path = '/volumes/zkd-zk-1-data/zkd-record';
    files.set(path, Buffer.from(String(files.get(path)).replace('"zkd.schema":"8"', '"zkd.schema":"99"')));
    await expectRejected(await createNewMachine(files), { exitCode: 12, details: { schema: '99' } });
  });

  it('rejects volumes that a container uses', async () => {
    const world = await createNewMachine(await filesOfEnsemble(1));
    const mounts = [{ volume: 'zkd-zk-1-data', target: '/to' }];
    await world.engine.createContainer({ name: 'untar', image: TEST_IMAGE, network: 'none', mounts });
    await expectRejected(world, { exitCode: 4, details: { containers: ['untar'] } });
  });
});

describe('an adoption with other settings', () => {
  it.each([[[]], [['--allow-downgrade']]])('changes nothing for an older minor release with %j', async (flags) => {
    const files = await filesOfEnsemble(1);
    const world = await createNewMachine(files);
    world.engine.addImage('zoo:3.8.4', { env: { ZOO_CONF_DIR: '/conf' }, volumes: ['/data', '/datalog', '/logs'] });
    const { exitCode, stderr } = await runCommand('cluster:up', [...ADOPT, '--image', 'zoo:3.8.4', ...flags], world);
    expect(exitCode).toBe(12);
    expect((await observe(world.engine, 'zk')).record).toBeUndefined();
    expect(stderr).toContain(`zkd cluster up zk --adopt-volumes --image ${TEST_IMAGE}`);
    await runCommand('cluster:up', [...ADOPT, '--image', TEST_IMAGE], world);
    await expectAdopted(world, files);
  });

  it('changes nothing if a setting cannot be changed', async () => {
    const world = await createNewMachine(await filesOfEnsemble(1));
    await expectRejected(world, { code: 'refused' }, [...ADOPT, '--ephemeral']);
    expect((await observe(world.engine, 'zk')).record).toBeUndefined();
  });
});
