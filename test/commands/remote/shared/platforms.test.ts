/** Remotes with --kube and --exec-via, and the file in which earlier releases have stored them. */
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createFakeKubectl, statefulSet } from '../../../fakes/fake-kubectl.js';
import { createRemoteWorld } from '../../../support/worlds/remote-world.js';

useFakeHostPorts();

/** A file as version 1 of the format has it. Never change this sample. */
const VERSION_1 = `{
  "version": 1,
  "remotes": {
    "prod": {
      "kube": "prod/zk",
      "kube-context": "us-2",
      "kube-container": "zookeeper",
      "kube-port": "client",
      "chroot": "/app",
      "protect": true
    },
    "vms": { "connect": "zk1:2181", "exec-via": "ssh %h sudo -n -u zookeeper", "protect": false }
  }
}
`;

async function createWorld() {
  const world = await createRemoteWorld();
  await world.prepare('remote:add', 'staging --connect zk1');
  const platformFile = join(dirname(world.file), 'platform-remotes.json');
  const namesIn = async (file: string): Promise<string[]> =>
    Object.keys((JSON.parse(await readFile(file, 'utf8')) as { remotes: object }).remotes);
  const containers = [{ name: 'zookeeper', ports: [{ name: 'client', containerPort: 2181 }] }];
  const kubectl = await createFakeKubectl({ 'statefulsets.apps zk': statefulSet('zk', 3, containers) });
  return { ...world, ...kubectl, platformFile, namesIn };
}

describe('a remote on Kubernetes', () => {
  it('stores the current context in remotes.json, and contacts no cluster', async () => {
    const { run, listed, file, namesIn, env, readCalls } = await createWorld();
    expect((await run('remote:add', 'prod --kube prod/zk', { env })).stdout).toContain('prod/zk in context "eu-1"');
    expect(await listed()).toMatchObject([{ name: 'prod', kube: 'prod/zk', kubeContext: 'eu-1' }, { name: 'staging' }]);
    expect(await namesIn(file)).toEqual(['prod', 'staging']);
    expect(await readCalls()).toEqual([expect.stringContaining('config view')]);
  });

  it('is not added without a context', async () => {
    const { run } = await createWorld();
    const { env } = await createFakeKubectl({ 'config view': '' });
    expect((await run('remote:add', 'prod --kube prod/zk', { env })).exitCode).toBe(2);
  });

  it('uses its own context instead of the current one, and names it', async () => {
    const { run, platformFile, env, readCalls } = await createWorld();
    await writeFile(platformFile, VERSION_1);
    const { stdout, stderr, sessions } = await run('znode:create', '/new --cluster prod --chroot / --yes', { env });
    expect(stdout + stderr).toContain('remote "prod" at prod/zk in context "us-2"');
    expect(sessions[0]?.servers.map(({ host }) => host)).toEqual(['zk-0', 'zk-1', 'zk-2']);
    expect(await readCalls()).toEqual([expect.stringMatching(/^--context=us-2 /)]);
  });

  it('stays protected', async () => {
    const { run, platformFile, env } = await createWorld();
    await writeFile(platformFile, VERSION_1);
    expect(await run('znode:create', '/new --cluster prod', { env })).toMatchObject({ exitCode: 2, sessions: [] });
  });
});

describe('the file of platform remotes', () => {
  it('is read in version 1', async () => {
    const { listed, platformFile } = await createWorld();
    await writeFile(platformFile, VERSION_1);
    expect(await listed()).toMatchObject([
      { kube: 'prod/zk', kubeContext: 'us-2', kubeContainer: 'zookeeper', kubePort: 'client', chroot: '/app' },
      { name: 'staging' },
      { connect: 'zk1:2181', execVia: 'ssh %h sudo -n -u zookeeper' },
    ]);
  });

  it('gains no remote', async () => {
    const { prepare, file, platformFile, namesIn } = await createWorld();
    await writeFile(platformFile, VERSION_1);
    await prepare('remote:add', 'new --connect zk1 --exec-via %h');
    expect(await namesIn(file)).toEqual(['new', 'staging']);
    expect(await readFile(platformFile, 'utf8')).toBe(VERSION_1);
  });

  it('keeps a remote that is replaced, and loses one that is removed', async () => {
    const { prepare, listed, file, platformFile, namesIn } = await createWorld();
    await writeFile(platformFile, VERSION_1);
    await prepare('remote:add', 'vms --connect zk2:2181 --replace');
    expect([await namesIn(file), await namesIn(platformFile)]).toEqual([['staging'], ['prod', 'vms']]);
    expect(await listed()).toMatchObject([{ kube: 'prod/zk', protected: true }, {}, { connect: 'zk2:2181' }]);
    await prepare('remote:rm', 'vms');
    expect([await namesIn(file), await namesIn(platformFile)]).toEqual([['staging'], ['prod']]);
  });

  it.each([
    ['remote:add', 'staging --connect zk1 --replace', 1],
    ['remote:rm', 'staging', 0],
  ])('may share a name with the other file, which selects nothing until %s', async (id, line, count) => {
    const { run, prepare, listed, platformFile } = await createWorld();
    await writeFile(platformFile, VERSION_1.replace('"vms"', '"staging"'));
    expect(await run('znode:ls', '/ --cluster staging')).toMatchObject({ exitCode: 2, sessions: [] });
    await prepare(id, line);
    expect((await listed()).filter(({ name }) => name === 'staging')).toHaveLength(count);
  });

  it('is damaged if a remote has no context', async () => {
    const { run, platformFile, env } = await createWorld();
    await writeFile(platformFile, VERSION_1.replace('"kube-context": "us-2",', ''));
    expect((await run('znode:ls', '/ --cluster prod', { env })).stderr).toContain('"kube-context" of remote "prod"');
  });
});
