/** How znode commands select the ensemble and the credentials, and close their session. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { loadCredentials } from '../../../../src/cli/target/credentials.js';
import { ZkdError } from '../../../../src/errors.js';
import { SASL_PROBLEMS } from '../../../../src/zookeeper/sasl-problems.js';
import { FakeZooKeeper } from '../../../fakes/fake-session.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { runCommand, runJson } from '../../../support/run-command.js';
import { signalsFromNow } from '../../../support/signals.js';

useFakeHostPorts();

let znodes: FakeZooKeeper;
let world: World & { readonly znodes: FakeZooKeeper };
let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zkd-connection-'));
});
afterAll(() => rm(folder, { recursive: true }));
beforeEach(() => {
  znodes = new FakeZooKeeper();
  world = { ...createWorld(), znodes };
});

const SERVERS = [
  { host: '127.0.0.1', port: 2181 },
  { host: '127.0.0.1', port: 2182 },
  { host: '127.0.0.1', port: 2183 },
];
const ls = (argv: readonly string[] = [], env: Readonly<Record<string, string>> = {}) =>
  runCommand('znode:ls', argv, world, { env });

describe('the ensemble', () => {
  it('is selected by --connect, without opening an engine', async () => {
    znodes.put('/app/below');
    const { sessions, openings, stdout, exitCode } = await ls(['/', '--connect', 'zoo-1,zoo-2:2182,[::1]:2183/app']);
    expect({ stdout, exitCode, openings }).toEqual({ stdout: 'below\n', exitCode: 0, openings: [] });
    expect(sessions).toMatchObject([
      {
        servers: [
          { host: 'zoo-1', port: 2181 },
          { host: 'zoo-2', port: 2182 },
          { host: '::1', port: 2183 },
        ],
        chroot: '/app',
        timeoutMs: 10_000,
        sessionTimeoutMs: 10_000,
      },
    ]);
  });

  it('is reported to have no such chroot if the chroot is missing', async () => {
    for (const argv of [
      ['get', '/x'],
      ['create', '/x'],
    ] as const) {
      const { exitCode, stderr } = await runCommand(`znode:${argv[0]}`, [argv[1], '--connect', 'zoo-1/none'], world);
      expect([exitCode, stderr]).toEqual([
        3,
        expect.stringContaining('The chroot "/none" of the connection string does not exist') as string,
      ]);
    }
    znodes.put('/app/below');
    const { stderr } = await runCommand('znode:get', ['/x', '--connect', 'zoo-1/app'], world);
    expect(stderr).toContain('Znode "/x" does not exist');
  });

  it('is selected by --cluster, and reached at the addresses of its members', async () => {
    await world.up({ name: 'dev', explicitSettings: { clientPort: 2181 } });
    await world.up({ name: 'other', explicitSettings: { size: 1, clientPort: 3181 } });
    expect((await ls(['--cluster', 'dev'])).sessions).toMatchObject([{ servers: SERVERS }]);
    expect((await ls([], { ZKD_CLUSTER: 'other' })).sessions).toMatchObject([
      { servers: [{ host: '127.0.0.1', port: 3181 }] },
    ]);
  });

  it('defaults to the only one, and must be selected if there are several', async () => {
    expect(await runJson('znode:ls', [], world)).toMatchObject({
      exitCode: 2,
      sessions: [],
      document: { error: { suggestions: ['zkd cluster up', '--connect HOST:PORT'] } },
    });
    await world.up({ name: 'dev', explicitSettings: { clientPort: 2181 } });
    expect((await ls()).sessions).toMatchObject([{ servers: SERVERS }]);
    await world.up({ name: 'other', explicitSettings: { size: 1, clientPort: 3181 } });
    expect(await ls()).toMatchObject({
      exitCode: 2,
      sessions: [],
      stderr: expect.stringContaining('dev, other') as string,
    });
  });

  it('of a flag takes precedence over a variable, and ZKD_CONNECT over ZKD_CLUSTER', async () => {
    await world.up({ name: 'dev', explicitSettings: { clientPort: 2181 } });
    const env = { ZKD_CONNECT: 'zoo:1', ZKD_CLUSTER: 'dev' };
    expect(await ls([], env)).toMatchObject({ sessions: [{ servers: [{ host: 'zoo', port: 1 }] }] });
    expect(await ls([], { ZKD_CONNECT: 'zoo:1' })).toMatchObject({ exitCode: 0, openings: [] });
    expect(await ls(['--cluster=dev'], env)).toMatchObject({ sessions: [{ servers: SERVERS }] });
    expect(await ls(['--connect', 'b:2'], env)).toMatchObject({
      openings: [],
      sessions: [{ servers: [{ host: 'b', port: 2 }] }],
    });
    expect(await ls(['--connect', 'b:2', '--cluster', 'dev'])).toMatchObject({
      exitCode: 2,
      openings: [],
      sessions: [],
    });
  });

  it('causes exit code 3 if it does not exist', async () => {
    expect(await ls(['--cluster', 'gone'])).toMatchObject({ exitCode: 3, sessions: [] });
  });

  it.each(['', ',', 'zoo:0', 'zoo:x', 'zoo:2181//a', 'zoo:2181/a/../b', 'http://zoo:2181'])(
    'cannot be selected with the connection string %j',
    async (connect) => {
      expect(await ls([`--connect=${connect}`])).toMatchObject({ exitCode: 2, stdout: '', openings: [], sessions: [] });
    },
  );

  it('that rejects SASL in FIPS mode gets the advice to edit zoo.cfg only if zkd does not manage it', async () => {
    await world.up({ name: 'dev', explicitSettings: { clientPort: 2181 } });
    const { explanation, suggestions } = SASL_PROBLEMS.rejected;
    const openError = new ZkdError('denied', explanation, { suggestions });
    const managed = await runCommand('znode:ls', ['--cluster', 'dev'], world, { openError, columns: 500 });
    expect(managed.stderr).toContain('zkd cluster up dev --set fips-mode=false');
    expect(managed.stderr).not.toContain('zoo.cfg');
    const external = await runCommand('znode:ls', ['--connect', 'zoo:1'], world, { openError, columns: 500 });
    expect(external.stderr).toContain('set fips-mode=false in zoo.cfg');
  });

  it('that has no SASL configuration gets the advice to use an image with a JAAS file if zkd manages it', async () => {
    await world.up({ name: 'dev', explicitSettings: { clientPort: 2181 } });
    const { explanation, suggestions } = SASL_PROBLEMS['no-challenge'];
    const openError = new ZkdError('denied', explanation, { suggestions });
    const { stderr } = await runCommand('znode:ls', ['--cluster', 'dev'], world, { openError, columns: 500 });
    expect(stderr).toMatch(/zkd cluster up dev --volume \S+ --java-options=\S+jaas\.conf.? --set fips-mode=false/);
    expect(stderr).toContain('--set authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider');
  });

  it('causes exit code 6 if it cannot be reached', async () => {
    znodes.unreachable = 'No server answers: zoo:1 refused';
    expect(await runJson('znode:ls', ['--connect', 'zoo:1'], world)).toMatchObject({
      exitCode: 6,
      document: { error: { code: 'zookeeper-unavailable', message: 'No server answers: zoo:1 refused' } },
    });
  });
});

describe('timeouts', () => {
  it('come from flags and variables', async () => {
    const times = async (argv: readonly string[], env = {}) =>
      (await ls(['--connect', 'zoo:1', ...argv], env)).sessions;
    expect(await times(['--timeout', '2s', '--session-timeout', '30s'])).toMatchObject([
      { timeoutMs: 2000, sessionTimeoutMs: 30_000 },
    ]);
    expect(await times([], { ZKD_TIMEOUT: '1s', ZKD_SESSION_TIMEOUT: '4s' })).toMatchObject([
      { timeoutMs: 1000, sessionTimeoutMs: 4000 },
    ]);
    expect(await ls(['--timeout', 'soon'])).toMatchObject({ exitCode: 2, openings: [] });
  });
});

describe('credentials', () => {
  const auth = async (argv: readonly string[], env = {}) =>
    (await ls(['--connect', 'zoo:1', ...argv], env)).sessions[0]?.auth;
  const ALICE = { scheme: 'digest', credential: 'alice:secret' };

  it('in a file take precedence over ZKD_AUTH', async () => {
    const file = join(folder, 'credentials');
    await writeFile(file, '# who\n\ndigest:alice:secret\r\ndigest:bob:a:b\n');
    expect(await auth([])).toBeUndefined();
    expect(await auth([], { ZKD_AUTH: 'digest:alice:secret' })).toEqual([ALICE]);
    const both = [ALICE, { scheme: 'digest', credential: 'bob:a:b' }];
    expect(await auth(['--auth-file', file], { ZKD_AUTH: 'digest:x:y' })).toEqual(both);
    expect(await auth([], { ZKD_AUTH_FILE: file })).toEqual(both);
  });

  it('may have spaces around them, and a byte-order mark in a file', async () => {
    const file = join(folder, 'from-windows');
    for (const encoding of ['utf8', 'utf16le'] as const) {
      await writeFile(file, '\uFEFFdigest:alice:secret \r\n', encoding);
      expect(await auth(['--auth-file', file])).toEqual([ALICE]);
    }
    expect(await auth([], { ZKD_AUTH: ' digest:alice:secret \r' })).toEqual([ALICE]);
  });

  it('give access to a protected znode', async () => {
    const env = { ZKD_AUTH: 'digest:alice:secret', ZKD_CONNECT: 'zoo:1' };
    await runCommand('znode:create', ['/own', 'x', '--acl', 'auth::cdrwa'], world, { env });
    expect((await runCommand('znode:get', ['/own'], world, { env })).stdout).toBe('x');
    expect((await runCommand('znode:get', ['/own', '--connect', 'zoo:1'], world)).exitCode).toBe(11);
  });

  it('that the server rejects cause exit code 11', async () => {
    expect(await ls(['--connect', 'zoo:1'], { ZKD_AUTH: 'unknown:x' })).toMatchObject({ exitCode: 11, stdout: '' });
  });

  it.each(['hunter2', 'digest', ':hunter2', 'digest:'])('of the form %j are rejected and not printed', async (text) => {
    const file = join(folder, 'wrong');
    await writeFile(file, `${text}\n`);
    for (const [argv, env] of [[[], { ZKD_AUTH: text }] as const, [['--auth-file', file], {}] as const]) {
      const { exitCode, stderr, sessions } = await ls(['--connect', 'zoo:1', ...argv], env);
      expect({ exitCode, sessions }).toEqual({ exitCode: 2, sessions: [] });
      expect(stderr).not.toContain('hunter2');
    }
  });

  it('are read only once from a pipe, although the command opens several connections', async () => {
    const pipe = join(folder, 'pipe');
    await execa('mkfifo', [pipe]);
    const source = { file: pipe };
    const read = () => loadCredentials(source, { env: {}, warn: () => undefined });
    const [first] = await Promise.all([read(), writeFile(pipe, 'digest:ann:secret\n')]);
    expect([first, await read()]).toMatchObject([[{ credential: 'ann:secret' }], [{ credential: 'ann:secret' }]]);
  });

  it('are rejected if their file is empty, unless it is /dev/null', async () => {
    const file = join(folder, 'blank');
    await writeFile(file, '\n');
    const { exitCode, stderr } = await ls(['--connect', 'zoo:1', '--auth-file', file]);
    expect({ exitCode, stderr }).toEqual({ exitCode: 2, stderr: expect.stringContaining('blank" is empty') as string });
    expect((await ls(['--connect', 'zoo:1', '--auth-file', '/dev/null'])).stderr).toBe('');
  });

  it('that cannot be read are a usage error', async () => {
    expect(await ls(['--connect', 'zoo:1', '--auth-file', join(folder, 'none')])).toMatchObject({
      exitCode: 2,
      sessions: [],
    });
  });
});

describe('the session', () => {
  it('is closed whether the command succeeds or fails', async () => {
    expect(await ls(['--connect', 'zoo:1'])).toMatchObject({ exitCode: 0, sessionStates: ['closed'] });
    expect(await ls(['/none', '--connect', 'zoo:1'])).toMatchObject({ exitCode: 3, sessionStates: ['closed'] });
  });

  it('is closed when the command is interrupted', async () => {
    const signal = signalsFromNow();
    znodes.onRequest = () => signal('SIGINT');
    expect(await ls(['--connect', 'zoo:1'])).toMatchObject({ exitCode: 130, stdout: '', sessionStates: ['closed'] });
  });
});
