/** `config sync --service` names each container that does not get the file, and each file that a failure has left. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { digestId, parseAcl } from '../../../src/zookeeper/index.js';
import { env, fileOf, PATH, sync, useConfigDelivery, world, worldOf } from '../../support/fixtures/config-delivery.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { runJson } from '../../support/run-command.js';

useQuickTime({ maxJumpMs: 100 });
useConfigDelivery();

const SERVICE = ['app', '--service', 'web', '--path', PATH];
const syncJson = (...flags: string[]) => runJson('config:sync', [...SERVICE, ...flags], worldOf(), env());

/** Calls `action` whenever the command "reload" runs in a container. */
function onReload(action: (name: string) => unknown): void {
  world.engine.onExec = async ({ name }, { command }) => {
    if (command.includes('reload')) await action(name);
    return {};
  };
}

async function deliverAndChange(): Promise<void> {
  await sync(SERVICE);
  world.znodes.put('/config/app/color', { data: 'red' });
}

describe('a container that does not get the file', () => {
  it('is named if it runs, and only an earlier delivery links it to the service', async () => {
    await deliverAndChange();
    world.znodes.remove('/docker/web/web-3');
    for (const flags of [['--dry-run'], []]) {
      const { exitCode, document, stderr } = await syncJson(...flags);
      expect({ exitCode, document }).toMatchObject({ exitCode: 0, document: { skipped: [{ container: 'web-3' }] } });
      expect(stderr).toContain('web-3 is skipped, because it is not registered');
    }
    await world.engine.stopContainer('web-3');
    expect([(await sync(SERVICE)).exitCode, fileOf('web-3')]).toEqual([0, 'COLOR=red\n']);
  });

  it('causes exit code 9 if it is a paused replica with an old file', async () => {
    await sync(SERVICE);
    await world.engine.pauseContainer('web-2');
    expect(await sync(SERVICE)).toMatchObject({ exitCode: 0 });
    world.znodes.put('/config/app/color', { data: 'red' });
    for (const flags of [['--dry-run'], []]) {
      const { exitCode, stderr } = await sync([...SERVICE, ...flags]);
      expect([exitCode, stderr]).toEqual([9, expect.stringContaining('docker unpause web-2')]);
    }
    expect(['web-1', 'web-2', 'web-3'].map((name) => fileOf(name))).toEqual([
      'COLOR=red\n',
      'COLOR=blue\n',
      'COLOR=red\n',
    ]);
    await world.engine.unpauseContainer('web-2');
    expect([(await sync(SERVICE)).exitCode, fileOf('web-2')]).toEqual([0, 'COLOR=red\n']);
  });

  it('is named if no agent has used the registry, and can be included as suggested', async () => {
    const spec = { name: 'web-4', image: 'web:1', labels: { 'zkd.service': 'web' } };
    await world.engine.startContainer(await world.engine.createContainer(spec));
    const { stdout, stderr } = await sync(SERVICE);
    expect(stderr).toMatch(/web-4 is skipped, because no agent .* use --target/);
    expect(stdout).toContain('Updated 3 of 3 containers, and skipped 1 more');
    await sync(['app', '--target', `web-4:${PATH}`]);
    expect(fileOf('web-4')).toBe('COLOR=blue\n');
  });

  it('is named if it appears after the second round', async () => {
    onReload((name) => {
      const number = Number(name.split('-')[1]);
      return number >= 3 && world.serve('web', `web-${number + 1}`);
    });
    const { exitCode, document } = await syncJson('--exec', 'reload');
    const containers = [1, 2, 3, 4].map((number) => ({ container: `web-${number}`, outcome: 'delivered' }));
    expect({ exitCode, document }).toMatchObject({
      exitCode: 0,
      document: { containers, skipped: [{ container: 'web-5' }] },
    });
  });
});

it('stopped containers keep their file if all of them stop before one has verified the new file', async () => {
  const names = ['web-1', 'web-2', 'web-3'];
  await deliverAndChange();
  const stopAll = () => Promise.all(names.map((name) => world.engine.stopContainer(name)));
  // The delay lets the command finish, so the containers stop during the first health check.
  onReload(() => void sleep(200).then(stopAll));
  expect(await sync([...SERVICE, '--exec', 'reload'])).toMatchObject({ exitCode: 9 });
  expect(names.map((name) => fileOf(name))).toEqual(names.map(() => 'COLOR=blue\n'));
});

it('a container that is replaced after its turn gets the file too', async () => {
  onReload(async (name) => {
    if (name !== 'web-3') return;
    await world.engine.removeContainer('web-1', { force: true });
    world.znodes.remove('/docker/web/web-1');
    await world.serve('web', 'web-1');
  });
  const { exitCode, stdout, stderr } = await sync([...SERVICE, '--exec', 'reload']);
  expect([exitCode, fileOf('web-1')], stderr).toEqual([0, 'COLOR=blue\n']);
  expect(stdout).not.toContain('already has');
});

it('a second round leaves the other containers alone, even if they have rewritten their file', async () => {
  const reloaded: string[] = [];
  onReload(async (name) => {
    reloaded.push(name);
    await world.engine.writeFiles(name, [{ path: PATH, content: 'rewritten', mode: 0o644, uid: 0, gid: 0 }]);
    if (reloaded.length === 3) await world.serve('web', 'web-4');
  });
  await sync([...SERVICE, '--exec', 'reload']);
  expect(reloaded).toEqual(['web-1', 'web-2', 'web-3', 'web-4']);
});

describe('a container that ends after its check', () => {
  const syncWhile = (action: () => unknown) => {
    onReload((name) => name === 'web-2' && action());
    return sync([...SERVICE, '--exec', 'reload']);
  };

  it.each(['no', 'unless-stopped'] as const)(
    'stops the delivery by a crash, with the restart policy %s',
    async (policy) => {
      await world.engine.setRestartPolicy('web-1', policy);
      const { exitCode, stderr } = await syncWhile(() => world.engine.exit('web-1', 1));
      expect([exitCode, fileOf('web-3')]).toEqual([9, undefined]);
      expect(stderr).toContain('web-1: it exited with code 1 after it had received the file');
    },
  );

  it('causes only a warning if somebody stops it', async () => {
    const { exitCode, stderr } = await syncWhile(() => world.engine.stopContainer('web-1'));
    expect([exitCode, stderr]).toEqual([0, expect.stringContaining('web-1 has received the file, but it is not')]);
  });

  it('causes no warning if it was only renamed', async () => {
    const { exitCode, stdout, stderr } = await syncWhile(async () => {
      await world.engine.renameContainer('web-1', 'web-a');
      await world.engine.renameContainer('web-3', 'web-c');
    });
    expect([exitCode, fileOf('web-c'), stderr]).toEqual([0, 'COLOR=blue\n', expect.not.stringContaining('Warning')]);
    expect(stdout).toContain('Updated 3 of 3 containers (');
  });
});

it('a crash just before the turn of a container is not blamed on the file', async () => {
  await world.engine.setRestartPolicy('web-2', 'unless-stopped');
  world.engine.restartDelayMs = 10;
  onReload((name) => name === 'web-1' && void sleep(800).then(() => world.engine.exit('web-2', 1)));
  expect(await sync([...SERVICE, '--exec', 'reload'])).toMatchObject({ exitCode: 0 });
});

it.each([
  [0, 0, 'COLOR=red\n'],
  [3, 9, 'COLOR=blue\n'],
])('if a program reloads its file by exiting with %i, the delivery exits with %i', async (code, exitCode, file) => {
  const { engine } = world;
  const names = ['web-1', 'web-2', 'web-3'];
  await deliverAndChange();
  for (const name of names) await engine.setRestartPolicy(name, 'unless-stopped');
  const writeFiles = engine.writeFiles.bind(engine);
  engine.writeFiles = async (id, files) => {
    await writeFiles(id, files);
    if (files.some(({ content }) => String(content) === 'COLOR=red\n'))
      void sleep(300).then(() => engine.exit(id, code));
  };
  expect([(await sync(SERVICE)).exitCode, ...names.map((name) => fileOf(name))]).toEqual([exitCode, file, file, file]);
});

it('a container that is paused during its check is skipped', async () => {
  onReload((name) => name === 'web-1' && void sleep(200).then(() => world.engine.pauseContainer(name)));
  const { exitCode, document } = await syncJson('--exec', 'reload');
  expect({ exitCode, document }).toMatchObject({ exitCode: 0, document: { skipped: [{ cause: 'it is paused' }] } });
});

it('a program that crashes as soon as its file is written stops the delivery', async () => {
  await deliverAndChange();
  const { engine } = world;
  const writeFiles = engine.writeFiles.bind(engine);
  engine.writeFiles = async (id, files) => {
    await writeFiles(id, files);
    if (files.some(({ content }) => String(content) === 'COLOR=red\n')) engine.exit(id, 1);
  };
  expect(await sync([...SERVICE, '--signal', 'HUP'])).toMatchObject({ exitCode: 9 });
  for (const name of ['web-1', 'web-2', 'web-3'])
    expect([engine.container(name).state, fileOf(name)]).toEqual(['running', 'COLOR=blue\n']);
});

describe('a delivery whose turn among rollouts an ACL denies', () => {
  const alice = `digest:${digestId('alice:pass')}:cdrwa`;

  it.each([alice, `${alice},world:anyone:r`])('exits with 11, and names the znode with %s', async (acl) => {
    world.znodes.put('/zkd/rollouts', { acl: parseAcl(acl) });
    const { exitCode, stderr } = await sync(SERVICE);
    expect([exitCode, fileOf('web-1')], stderr).toEqual([11, undefined]);
    expect(stderr).toContain('zkd znode acl get /zkd/rollouts --connect');
  });

  it('succeeds with the credentials, or for a container that is named', async () => {
    world.znodes.put('/zkd/rollouts', { acl: parseAcl(alice) });
    expect(await sync(['app', '--target', 'web-1:/other.env'])).toMatchObject({ exitCode: 0 });
    expect(await sync(SERVICE, { env: { ZKD_AUTH: 'digest:alice:pass' } })).toMatchObject({ exitCode: 0 });
  });
});

describe('the message after a failure', () => {
  it('says that the old file is there if the write has failed', async () => {
    await deliverAndChange();
    world.engine.failNext('writeFiles', new Error('no space left on device'));
    expect((await sync(SERVICE)).stderr).toMatch(/no space left on device.*; the container has the old file/);
  });

  it('says that the new file is there if only its record is missing', async () => {
    await deliverAndChange();
    onReload(() => world.znodes.failNext('set', 'no-auth'));
    expect((await sync([...SERVICE, '--exec', 'reload'])).stderr).toMatch(/; the container has the new file$/m);
  });

  it('says that the old file is back if only the second notification has failed', async () => {
    await deliverAndChange();
    world.engine.onExec = ({ name }, { command }) => {
      if (!command.includes('reload')) return {};
      if (fileOf(name)?.includes('blue')) return { exitCode: 1 };
      world.engine.container(name).restarts += 1;
      return {};
    };
    const { stderr } = await sync([...SERVICE, '--exec', 'reload']);
    expect(stderr).toContain('the old file was restored, but the rollback failed');
  });
});

it.each([
  ['without a file', []],
  ['with a placeholder', ['web-1', 'web-2']],
])('a named job %s may finish after it has received its file, and is not started again', async (_, names) => {
  const { engine } = world;
  for (const name of names) engine.container(name).files.put({ path: PATH, content: '', mode: 0o644, uid: 0, gid: 0 });
  const writeFiles = engine.writeFiles.bind(engine);
  engine.writeFiles = async (id, files) => {
    await writeFiles(id, files);
    if (engine.container(id).state === 'running')
      void sleep(engine.container(id).name === 'web-1' ? 300 : 1500).then(() => engine.exit(id, 0));
  };
  const { exitCode, stderr } = await sync([
    'app',
    ...['web-1', 'web-2', 'web-3'].flatMap((name) => ['--target', `${name}:${PATH}`]),
  ]);
  expect([exitCode, engine.container('web-1').state, engine.container('web-2').state], stderr).toEqual([
    0,
    'exited',
    'exited',
  ]);
});

it('a named container that has worked with an old file must not finish', async () => {
  const { engine } = world;
  await deliverAndChange();
  const writeFiles = engine.writeFiles.bind(engine);
  engine.writeFiles = async (id, files) => {
    await writeFiles(id, files);
    if (files.some(({ content }) => String(content) === 'COLOR=red\n')) void sleep(300).then(() => engine.exit(id, 0));
  };
  const { exitCode } = await sync(['app', '--target', `web-1:${PATH}`, '--target', `web-2:${PATH}`]);
  expect([exitCode, fileOf('web-1'), fileOf('web-2')]).toEqual([9, 'COLOR=blue\n', 'COLOR=blue\n']);
});

describe('several files', () => {
  it('are not delivered if the container of a later one does not exist', async () => {
    const { exitCode } = await sync(['app', '--target', `web-1:${PATH}`, '--target', 'typo:/app.json']);
    expect([exitCode, fileOf('web-1')]).toEqual([3, undefined]);
  });

  it('all reach the other replicas if one is paused', async () => {
    for (const path of [PATH, '/app.json']) await sync(['app', '--service', 'web', '--path', path]);
    await world.engine.pauseContainer('web-2');
    world.znodes.put('/config/app/color', { data: 'red' });
    expect(await sync(['--service', 'web'])).toMatchObject({ exitCode: 9 });
    expect([fileOf('web-1'), fileOf('web-1', '/app.json')]).toEqual(['COLOR=red\n', expect.stringContaining('red')]);
  });
});
