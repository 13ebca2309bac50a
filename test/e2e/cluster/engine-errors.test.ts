/** Errors of the engine (down, no permission, dying mid-command, missing image), and usage errors before any call. */
import { chmod, cp, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { describe, expect, it } from 'vitest';
import { BUILT_IMAGE } from '../../support/images.js';
import { openCountingEngine, type CountingEngine } from '../../support/machines/counting-engine.js';
import { openTcpListener } from '../../support/machines/engine-proxy.js';
import { listenElsewhere } from '../../support/listener.js';
import { isRoot } from '../../support/machines/machine.js';
import {
  docker,
  expectFailure,
  expectJsonFailure,
  expectNothingLeft,
  IMAGE,
  up,
  useEnsembles,
} from '../../support/scenario.js';
import { resultOf, zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const root = fileURLToPath(new URL('../../..', import.meta.url));

const COMMANDS = [
  ['cluster', 'up', 'zkdtest-none'],
  ['cluster', 'status', 'zkdtest-none'],
  ['cluster', 'ls'],
  ['cluster', 'down', 'zkdtest-none'],
];

const createTestFolder = async (): Promise<string> => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-engine.'));
  ensembles.defer(() => rm(folder, { recursive: true, force: true }));
  return folder;
};

describe('an engine that is down', () => {
  it.each(COMMANDS.map((args) => [args.slice(0, 2).join(' '), args] as const))(
    '%s exits with 5 if the socket does not exist',
    async (_, args) => {
      const env = { DOCKER_HOST: 'unix:///does/not/exist.sock' };
      const messageParts = ['/does/not/exist.sock', 'DOCKER_HOST', 'the socket does not exist'];
      const failure = await expectFailure(args, { exitCode: 5, code: 'engine-unavailable', messageParts }, { env });
      expect(failure.suggestions.length).toBeGreaterThan(0);
    },
  );

  it('exits with 5 if nothing listens on the socket', async () => {
    const socket = join(await createTestFolder(), 'dead.sock');
    await (await listenElsewhere(socket)).end('SIGKILL');
    const messageParts = [socket, '--docker-host', 'nothing is listening'];
    await expectFailure(['cluster', 'up', 'zkdtest-none', '--docker-host', `unix://${socket}`], {
      exitCode: 5,
      code: 'engine-unavailable',
      messageParts,
    });
  });

  it('exits with 5 if a TCP address refuses connections', async () => {
    const closed = await openTcpListener(() => undefined);
    closed.close();
    const address = `tcp://127.0.0.1:${closed.port}`;
    const expected = { exitCode: 5, code: 'engine-unavailable', messageParts: [address] };
    await expectFailure(['cluster', 'ls'], expected, { env: { DOCKER_HOST: address } });
  });

  it('exits with 5 and lists what is left behind if the engine dies during up', async () => {
    const name = ensembles.name();
    const engine = await openCountingEngine();
    let closed: Promise<void> | undefined;
    engine.onResponse = ({ what }) => {
      if (what === 'POST /networks/create') closed = engine.close();
    };
    const shape = ['--size', '1', '--client-port', 'auto', '--image', IMAGE];
    const failure = expectJsonFailure(
      await zkd(['cluster', 'up', name, ...shape, '--json'], { env: { DOCKER_HOST: engine.url } }),
      {
        exitCode: 5,
        code: 'engine-unavailable',
        messageParts: [engine.socketPath, 'Left behind'],
      },
    );
    await closed;
    expect(failure.details['left']).toEqual(expect.arrayContaining([expect.stringMatching(/^container /)]));
    // With the engine back, up continues from that state.
    await up(name, ...shape);
  });
});

describe('an engine that the user may not access', () => {
  it('exits with 5 if the user may not open the socket', async () => {
    const folder = await createTestFolder();
    const socket = join(folder, 'docker.sock');
    const listener = await listenElsewhere(socket);
    ensembles.defer(() => listener.end());
    await chmod(folder, 0o755);
    await chmod(socket, 0o000);
    // Copy zkd to a folder that this user can read.
    const copy = join(folder, 'zkd');
    for (const part of [
      'bin/run.js',
      'bin/package.json',
      'bin/lib/compiled.cjs',
      'dist',
      'package.json',
      'oclif.manifest.json',
    ]) {
      await cp(join(root, part), join(copy, part), { recursive: true });
    }
    await symlink(join(root, 'node_modules'), join(copy, 'node_modules'));
    const start = () =>
      execa(
        process.execPath,
        [join(copy, 'bin/run.js'), 'cluster', 'up', 'zkdtest-none', '--docker-host', `unix://${socket}`, '--json'],
        {
          reject: false,
          ...(isRoot && { uid: 65534, gid: 65534 }),
          cwd: folder,
          stdin: 'ignore',
          env: { HOME: folder, ZKD_CLUSTER: undefined, DOCKER_HOST: undefined, NO_COLOR: '1' },
        },
      );
    const messageParts = ['Permission denied', socket];
    const failure = expectJsonFailure(resultOf(await start()), {
      exitCode: 5,
      code: 'engine-unavailable',
      messageParts,
    });
    expect(failure.details).toMatchObject({ reason: 'permission-denied' });
  });
});

/** Opens an engine that fails every pull with this message, once it is available. No real registry is contacted. */
async function openEngineWithRegistry(message: Promise<string> | string): Promise<CountingEngine> {
  const engine = await openCountingEngine();
  ensembles.defer(() => engine.close());
  engine.onCall = (what) => {
    // This machine may have the official image.
    if (decodeURIComponent(what) === 'GET /images/zookeeper:3.9/json') return 'No such image: zookeeper:3.9';
    return what === 'POST /images/create' ? message : undefined;
  };
  return engine;
}

describe('an image that is not available', () => {
  it.each([
    ['that is requested and missing', ['--image', 'zookeeper:3.9'], 'pull access denied for zookeeper'],
    ['that must be pulled', ['--pull', 'always'], 'pull access denied for zookeeper'],
    ['that must not be pulled', ['--pull', 'never', '--image', 'zookeeper:3.9'], 'pulling is disabled'],
  ])('%s: exits with 5, reports the reason and creates nothing', async (_, flags, message) => {
    const name = ensembles.name();
    const engine = await openEngineWithRegistry('pull access denied for zookeeper');
    const args = ['cluster', 'up', name, '--client-port', 'auto', ...flags];
    const expected = {
      exitCode: 5,
      code: 'engine-unavailable',
      messageParts: [/^(Error: )?Image "zookeeper:3.9" is not available: /m, message],
    };
    const failure = await expectFailure(args, expected, { env: { DOCKER_HOST: engine.url } });
    expect(failure.details).toMatchObject({ reason: 'image-unavailable' });
    await expectNothingLeft(name);
  });

  it(
    'is replaced by the built image, with a warning, if the registry makes no progress for five seconds',
    { tags: ['apt'] },
    async () => {
      const name = ensembles.name();
      let respond: (message: string) => void = () => undefined;
      const engine = await openEngineWithRegistry(new Promise((resolve) => (respond = resolve)));
      const args = ['cluster', 'up', name, '--size', '1', '--client-port', 'auto'];
      const { exitCode, stderr, stdout } = await zkd(args, { env: { DOCKER_HOST: engine.url } });
      respond('too late');
      expect(exitCode, stderr).toBe(0);
      expect(stderr).toContain(`no progress within 5 s); using ${BUILT_IMAGE} instead`);
      expect(stdout).toContain(`${name}: up`);
    },
  );
});

describe('usage errors', () => {
  it('exit with 2 without any engine call for a bad name, size or flag, and for two names', async () => {
    const engine = await openCountingEngine();
    const env = { DOCKER_HOST: engine.url };
    try {
      // All other usage errors are in test/commands/usage.test.ts.
      const usageErrors: [string[], string][] = [
        [['cluster', 'up', 'UPPER'], 'is not valid'],
        [['cluster', 'up', 'dev', '--size=10'], 'a whole number from 1 to 9'],
        [['cluster', 'up', '-dash'], 'Unknown flag: -dash'],
        [['cluster', 'down', 'one', '--cluster', 'two'], 'Two different ensembles'],
      ];
      for (const [args, messageParts] of usageErrors)
        await expectFailure(args, { exitCode: 2, code: 'usage', messageParts: [messageParts] }, { env });
      expect(engine.calls).toEqual([]);
      // Check that the proxy does count calls.
      await docker('--host', engine.url, 'version');
      expect(engine.calls.length).toBeGreaterThan(0);
    } finally {
      await engine.close();
    }
  });
});
