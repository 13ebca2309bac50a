/** Commands on a remote. test/commands/changes.test.ts checks the protection for every changing command. */
import { describe, expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createRemoteWorld } from '../../../support/worlds/remote-world.js';

useFakeHostPorts();

const SERVERS = '127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183';

async function worldWith(...remotes: string[]) {
  const world = await createRemoteWorld();
  for (const line of remotes) await world.prepare('remote:add', line);
  return world;
}

const credentialsOf = ({ auth = [] }: { auth?: readonly { credential: string }[] | undefined }) =>
  auth.map(({ credential }) => credential);

describe('a remote', () => {
  it('stands for its servers and chroot, and needs no engine', async () => {
    const { run } = await worldWith('prod --connect zk1:2281/app');
    const { stdout, sessions, openings } = await run('znode:get', '/config --cluster prod');
    expect([stdout, openings]).toEqual(['blue', []]);
    expect(sessions).toMatchObject([{ servers: [{ host: 'zk1', port: 2281 }], chroot: '/app' }]);
  });

  it.each([
    ['cluster:status', 'prod'],
    ['cluster:status', '--cluster prod'],
    ['cluster:wait', 'prod'],
    ['cluster:query', 'srvr prod'],
    ['cluster:top', 'prod --count 1 --interval 100ms'],
    ['lock:ls', '--cluster prod'],
    ['config:get', 'shop/url --cluster prod'],
  ])('works in %s %s, whatever the variables say', async (id, line) => {
    const { run } = await worldWith(`prod --connect ${SERVERS}`);
    const env = { ZKD_CLUSTER: 'other', ZKD_CONNECT: 'elsewhere:1', ZKD_TLS_CA: 'missing.pem' };
    const { exitCode, stderr } = await run(id, line, { env });
    expect(exitCode, stderr).toBe(0);
  });

  it('uses only its own credentials, unless a flag overrides them', async () => {
    const { run } = await worldWith('prod --connect zk1 --auth-file auth', 'open --connect zk2');
    const used = async (line: string, env: Record<string, string>) =>
      (await run('znode:ls', line, { env })).sessions.map(credentialsOf);
    const variables: Record<string, string>[] = [
      { ZKD_AUTH: 'digest:variable:secret' },
      { ZKD_AUTH_FILE: 'other-auth' },
    ];
    for (const env of variables) {
      expect(await used('--cluster prod', env)).toEqual([['remote:secret']]);
      expect(await used('', { ...env, ZKD_CLUSTER: 'open' })).toEqual([[]]);
    }
    expect(await used('--cluster prod --auth-file other-auth', {})).toEqual([['other:secret']]);
  });

  it('keeps its credentials to its own side of a comparison', async () => {
    const { run } = await worldWith('prod --connect zk1 --auth-file auth', 'open --connect zk2');
    const env = { ZKD_AUTH: 'digest:variable:secret', ZKD_TO_AUTH_FILE: 'other-auth' };
    const used = async (line: string) =>
      (await run('znode:diff', `/app /app ${line}`, { env })).sessions.map(credentialsOf);
    expect(await used('--cluster prod --to-cluster open')).toEqual([['remote:secret'], []]);
    expect(await used('--cluster zk --to-cluster prod')).toEqual([['variable:secret'], ['remote:secret']]);
  });

  it.each([
    ['znode:get', '/app', { ZKD_CLUSTER: 'prod', ZKD_CONNECT: SERVERS }],
    ['cluster:status', '', { ZKD_CLUSTER: 'prod', ZKD_CONNECT: SERVERS }],
    ['znode:diff', '/app /app', { ZKD_TO_CLUSTER: 'prod', ZKD_TO_CONNECT: SERVERS }],
  ])('in a variable is rejected by %s if a connection string is set, too', async (id, line, env) => {
    const { run } = await worldWith('prod --connect zk1');
    const { exitCode, stderr, sessions } = await run(id, line, { env });
    expect([exitCode, sessions, stderr]).toEqual([2, [], expect.stringMatching(/unset ZKD_(TO_)?CONNECT/)]);
  });

  it.each([
    ['znode:rm', '/app/config', { ZKD_CONNECT: SERVERS }],
    ['znode:rm', '/app/config', { ZKD_CLUSTER: 'staging' }],
    ['cluster:status', '', { ZKD_CLUSTER: 'staging' }],
  ])('in --context is rejected by %s %s if the servers come from %o', async (id, line, env) => {
    const { run } = await worldWith('prod --connect zk1', 'staging --connect zk2');
    const { exitCode, stderr, sessions } = await run(id, `${line} --context prod`, { env });
    expect([exitCode, sessions, stderr]).toEqual([2, [], expect.stringContaining('--cluster prod')]);
  });

  it.each(['--cluster zk', '--cluster prod', '--connect zk2'])(
    'can have the name of a Docker context that is used with %s',
    async (target) => {
      const { run } = await worldWith('prod --connect zk1');
      const { exitCode, stderr } = await run('znode:ls', `${target} --context prod`, { env: { ZKD_CONNECT: SERVERS } });
      expect(exitCode, stderr).toBe(0);
    },
  );

  it.each([
    ['cluster:up', 'prod'],
    ['cluster:run', 'prod'],
    ['cluster:down', 'prod --volumes'],
    ['cluster:stop', '--cluster prod'],
    ['cluster:env', 'prod'],
    ['cluster:fault', 'kill 1 --cluster prod'],
    ['cluster:restore', '--from-cluster zk prod'],
    ['cluster:restore', '--from-cluster prod copy'],
    ['znode:ls', '--cluster prod --super-user'],
  ])('is rejected by %s %s', async (id, line) => {
    const { run } = await worldWith('prod --connect zk1');
    const result = await run(id, line);
    expect(result).toMatchObject({
      exitCode: 2,
      mutations: [],
      stderr: expect.stringContaining('is a remote') as string,
    });
  });

  it('keeps its name from an ensemble that is named only in a backup, or is the only one', async () => {
    const { run, prepare, store } = await worldWith();
    await prepare('cluster:backup', '~/zk.tar.gz --no-verify');
    await store('{"version":1,"remotes":{"zk":{"connect":"zk1"}}}');
    const rejected = { exitCode: 2, mutations: [], stderr: expect.stringContaining('is a remote') as string };
    const env = { ZKD_CLUSTER: '' };
    expect(await run('cluster:restore', '~/zk.tar.gz --replace', { env })).toMatchObject(rejected);
    expect(await run('znode:rm', '/app/config', { env })).toMatchObject(rejected);
  });

  it('is suggested, but never chosen, if no target is named or its name is mistyped', async () => {
    const { run, prepare } = await worldWith('prod --connect zk1');
    await prepare('cluster:down', '--volumes');
    const unnamed = await run('znode:ls', '', { env: { ZKD_CLUSTER: '' } });
    expect(unnamed).toMatchObject({
      exitCode: 2,
      sessions: [],
      stderr: expect.stringContaining('--cluster prod') as string,
    });
    expect((await run('znode:ls', '--cluster prdo')).stderr).toContain('Did you mean the remote "prod"?');
  });

  it.each([
    [
      '--cluster prod --to-cluster open',
      /"prod" in .* --auth-file FILE\n.*"open" has no credentials: pass --to-auth-file/,
    ],
    ['--cluster zk --to-cluster prod', /ZKD_AUTH\n.*"prod" in .* --to-auth-file FILE/],
    ['--cluster prod --to-connect zk2', /"prod" in .* --auth-file FILE\n.* --to-auth-file FILE/],
    ['--cluster zk --to-connect zk2', /ZKD_AUTH\n.* --to-auth-file FILE/],
  ])('is not blamed alone for a denial with %s', async (line, expected) => {
    const { run, znodes } = await worldWith('prod --connect zk1 --auth-file auth', 'open --connect zk2');
    znodes.put('/secret', { acl: [{ scheme: 'digest', id: 'owner:hash', permissions: ['read'] }] });
    expect((await run('znode:diff', `/app /secret ${line}`)).stderr).toMatch(expected);
  });

  it('is named in suggested commands, without the credentials of variables', async () => {
    const { run } = await worldWith('prod --connect zk1 --auth-file auth');
    const { stderr } = await run('znode:rm', '/app -r', { env: { ZKD_CLUSTER: 'prod', ZKD_AUTH_FILE: 'other-auth' } });
    expect(stderr).toMatch(/zkd znode rm \/app --recursive.* --cluster prod$/m);
    expect(stderr).not.toContain('auth');
  });
});

describe('a protected remote', () => {
  const protectedWorld = () => worldWith('prod --connect zk1 --protect', 'staging --connect zk2');

  it('names --yes once if it cannot prompt', async () => {
    const { run } = await protectedWorld();
    expect((await run('znode:set', '/app/config x --cluster prod')).stderr).toBe(
      'Error: Remote "prod" is protected, so changing it requires confirmation\nTry:   Run the same command with --yes\n',
    );
  });

  it('can be read and previewed without a confirmation', async () => {
    const { run } = await protectedWorld();
    expect((await run('znode:get', '/app/config --cluster prod')).exitCode).toBe(0);
    expect((await run('znode:set', '/app/config red --cluster prod --dry-run')).exitCode).toBe(0);
  });

  it('is changed with --yes', async () => {
    const { run, znodes } = await protectedWorld();
    const { stdout } = await run('znode:set', '/app/config red --cluster prod --yes');
    expect([znodes.text('/app/config'), stdout]).toEqual(['red', expect.stringContaining('on remote "prod"')]);
  });

  it("asks only once, with the command's own question", async () => {
    const { run } = await protectedWorld();
    const answer = vi.fn(() => true);
    const { mutations } = await run('znode:rm', '/app --recursive --cluster prod', { tty: true, answer });
    expect(answer.mock.calls).toEqual([[expect.stringMatching(/^On protected remote "prod": Remove "\/app"/)]]);
    expect(mutations).not.toEqual([]);
  });

  it('names the znode in its question, but not the data', async () => {
    const { run } = await protectedWorld();
    const answer = vi.fn(() => false);
    await run('znode:set', '/app/config secret --cluster prod', { tty: true, answer });
    expect(answer.mock.calls).toEqual([['On protected remote "prod": Run "zkd znode set /app/config"?']]);
  });

  it('needs a confirmation as the destination of a copy, but not as its source', async () => {
    const { run } = await protectedWorld();
    expect((await run('znode:cp', '/app /copy --cluster prod --to-cluster staging')).exitCode).toBe(0);
    const intoProtected = await run('znode:cp', '/app /other --cluster staging --to-cluster prod');
    expect(intoProtected).toMatchObject({ exitCode: 2, mutations: [] });
  });
});
