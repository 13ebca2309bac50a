/** `--super-user` lets an administrator bypass ACLs, and its password is sent only to the members of that ensemble. */
import { describe, expect, it } from 'vitest';
import { digestId, formatAclEntry, parseAcl } from '../../../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../../../fakes/fake-session.js';
import { runCommand } from '../../../support/run-command.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

const ALICE = `digest:${digestId('alice:secret')}`;
const EXTERNAL_SERVER = 'foreign.example:2181';

async function createClosedTree(size = 1) {
  const world = { ...createWorld(), znodes: new FakeZooKeeper() };
  await world.up({ name: 'zk', explicitSettings: { size, clientPort: 2181 } });
  for (const path of ['/shop', '/shop/orders']) world.znodes.put(path, { data: 'x', acl: parseAcl(`${ALICE}:cdrwa`) });
  const run = (line: string, env: Record<string, string> = {}) => {
    const [verb = '', ...argv] = line.split(' ');
    return runCommand(`znode:${verb}`, argv, world, { env });
  };
  const passwordOf = async (id: number): Promise<string> =>
    String(await world.engine.readFile(`zkd-zk-${id}`, '/conf/zkd-super')).trim();
  return { ...world, run, passwordOf };
}

describe('--super-user', () => {
  it('reads and removes a protected tree, and prints no password', async () => {
    const { run, znodes, passwordOf } = await createClosedTree();
    expect(await run('get /shop/orders --super-user')).toMatchObject({ exitCode: 0, stdout: 'x' });
    const { exitCode, stdout, stderr } = await run('rm /shop -r --yes --super-user');
    expect([exitCode, znodes.text('/shop')]).toEqual([0, undefined]);
    expect(stdout + stderr).not.toContain((await passwordOf(1)).slice('super:'.length));
  });

  it('replaces the ACLs of a tree only after confirmation', async () => {
    const { run } = await createClosedTree();
    const open = 'acl:set /shop world:anyone:cdrwa --recursive --super-user';
    expect(await run(open)).toMatchObject({ exitCode: 2 });
    expect((await run(`${open} --dry-run`)).stdout).toContain('would be replaced, 2 ');
    expect(await run('get /shop/orders')).toMatchObject({ exitCode: 11 });
    expect(await run(`${open} --yes`)).toMatchObject({ exitCode: 0 });
    expect(await run('get /shop/orders')).toMatchObject({ exitCode: 0 });
  });

  it.each(['acl:set /shop auth::cdrwa', 'acl:set /shop auth::cdrwa -r --yes', 'create /shop/new --acl auth::cdrwa'])(
    'rejects the entry auth in %s',
    async (line) => {
      const { exitCode, stderr } = await (await createClosedTree()).run(`${line} --super-user`);
      expect([exitCode, stderr]).toEqual([2, expect.stringContaining('would refer to the super user')]);
    },
  );

  it('copies a protected tree with its counters and ACLs', async () => {
    const { run } = await createClosedTree();
    await run('create /shop/job- --sequential --super-user');
    await run('rm /shop/orders --super-user');
    expect(await run('cp /shop /copy --keep-counters --super-user')).toMatchObject({ exitCode: 0 });
    const { stdout } = await run('acl:get /copy --super-user');
    expect(stdout.trim()).toBe(parseAcl(`${ALICE}:cdrwa`).map(formatAclEntry).join());
  });

  it('stays in suggested commands', async () => {
    const { stderr } = await (await createClosedTree()).run('rm /shop -r --super-user');
    expect(stderr).toContain('zkd znode rm /shop --recursive --yes --cluster zk --super-user');
  });

  it('rejects external servers, even if ZKD_CLUSTER names an ensemble', async () => {
    const { run } = await createClosedTree();
    const result = await run(`get /shop --super-user --connect ${EXTERNAL_SERVER}`, { ZKD_CLUSTER: 'zk' });
    expect(result).toMatchObject({ exitCode: 2, sessions: [] });
  });

  it('takes only the ensemble and the chroot from a connection string', async () => {
    const { run } = await createClosedTree();
    const { stdout, sessions } = await run(`get /orders --super-user --connect ${EXTERNAL_SERVER},localhost:2181/shop`);
    expect([stdout, sessions.map(({ servers }) => servers)]).toEqual(['x', [[{ host: '127.0.0.1', port: 2181 }]]]);
  });

  it('sends no credentials to the second ensemble', async () => {
    const { run } = await createClosedTree();
    const { sessions } = await run(`diff /shop /shop --super-user --to-connect ${EXTERNAL_SERVER}`);
    expect(sessions.map(({ auth }) => auth?.length)).toEqual([1, undefined]);
  });

  it('leaves out the ports of stopped members, also when it reconnects', async () => {
    const { run, engine } = await createClosedTree(3);
    await engine.stopContainer('zkd-zk-1');
    const [options] = (await run('get /shop --super-user')).sessions;
    expect(options?.servers.map(({ port }) => port)).toEqual([2182, 2183]);
    await engine.stopContainer('zkd-zk-2');
    expect(await options?.refresh?.()).toMatchObject({ servers: [{ port: 2183 }] });
  });

  it('sends both passwords while the members have different ones', async () => {
    const { run, engine, passwordOf } = await createClosedTree(3);
    await engine.writeFiles('zkd-zk-3', [
      { path: '/conf/zkd-super', content: 'super:next\n', mode: 0o400, uid: 0, gid: 0 },
    ]);
    const [options] = (await run('get /shop --super-user')).sessions;
    expect(options?.auth?.map(({ credential }) => credential)).toEqual([await passwordOf(1), 'super:next']);
  });
});

describe('a denied request', () => {
  it.each(['get /shop', 'rm /shop -r --yes', 'tree /', 'get /shop --connect 127.0.0.1:2181'])(
    'names --super-user after %s',
    async (line) => {
      expect((await (await createClosedTree()).run(line)).stderr).toContain('same command with --super-user');
    },
  );

  it('does not name --super-user for other servers', async () => {
    const { exitCode, stderr } = await (await createClosedTree()).run(`get /shop --connect ${EXTERNAL_SERVER}`);
    expect([exitCode, stderr]).toEqual([11, expect.not.stringContaining('--super-user')]);
  });

  it.each([
    ['cdrwa', 'set /shared new'],
    ['cdrw', 'set /shared new'],
    ['c', 'create /shared/new'],
  ])('reports a wrong password if a readable ACL grants the user %s', async (permissions, line) => {
    const { run, znodes } = await createClosedTree();
    znodes.put('/shared', { acl: parseAcl(`world:anyone:r,${ALICE}:${permissions}`) });
    const { exitCode, stderr } = await run(line, { ZKD_AUTH: 'digest:alice:typo' });
    expect([exitCode, stderr]).toEqual([11, expect.stringContaining('The password of "alice" is wrong')]);
    expect(stderr).not.toContain('typo');
  });

  it('does not blame the password if the user has no permission anyway', async () => {
    const { run, znodes } = await createClosedTree();
    znodes.put('/shared', { acl: parseAcl(`world:anyone:r,${ALICE}:c`) });
    const { exitCode, stderr } = await run('set /shared new', { ZKD_AUTH: 'digest:alice:secret' });
    expect([exitCode, stderr]).toEqual([11, expect.not.stringContaining('is wrong')]);
  });

  it('only suggests a check of the password if no ACL can be read', async () => {
    const { stderr } = await (await createClosedTree()).run('get /shop', { ZKD_AUTH: 'digest:alice:typo' });
    expect(stderr).toContain('Check the password');
    expect(stderr).not.toContain('is wrong');
  });

  it('reports a wrong password of the super user', async () => {
    const { stderr } = await (await createClosedTree()).run('get /shop', { ZKD_AUTH: 'digest:super:old' });
    expect(stderr).toContain('The password of "super" is wrong');
  });
});
