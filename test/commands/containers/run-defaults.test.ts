/** `containers run` with nothing but an image. */
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { agentLeasePath } from '../../../src/services/registry/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { runCommand, type RunOptions, type RunResult } from '../../support/run-command.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

let world: World & { readonly znodes: FakeZooKeeper };
beforeEach(async () => {
  world = { ...createWorld(), znodes: new FakeZooKeeper() };
  world.engine.addImage('nginx:1.28', { exposes: [80] });
  world.engine.addImage('wide:1', { exposes: [80, 443] });
  world.engine.addImage('worker:1');
  await world.up({ explicitSettings: { size: 1 } });
});

const run = (line: string, options?: RunOptions): Promise<RunResult> =>
  runCommand('containers:run', line.split(' '), world, options);
const containing = (text: string): string => expect.stringContaining(text) as string;
const countPulls = (): number => world.engine.calls.filter(({ method }) => method === 'pullImage').length;

/** Returns `NAME SERVICE:PORT` for each container of a service. */
async function listStarted(): Promise<string[]> {
  const containers = await world.engine.listContainers({ 'zkd.service': true });
  return containers.map(({ name, labels }) => `${name} ${labels['zkd.service']}:${labels['zkd.port']}`);
}

describe('the service of containers run', () => {
  it.each([
    ['nginx:1.28', {}, 'nginx-1 nginx:80'],
    ['example.com:5000/team/shop:2', {}, 'shop-1 shop:80'],
    ['cafe', {}, 'cafe-1 cafe:80'],
    ['--name front nginx:1.28', {}, 'front front:80'],
    ['--name front --service web nginx:1.28', {}, 'front web:80'],
    ['--name front nginx:1.28', { ZKD_SERVICE: 'web' }, 'front web:80'],
  ])('follows from "%s" with %o', async (line, env, expected) => {
    for (const image of ['example.com:5000/team/shop:2', 'cafe']) world.engine.addImage(image, { exposes: [80] });
    expect(await run(line, { env })).toMatchObject({ exitCode: 0 });
    expect(await listStarted()).toEqual([expected]);
  });

  it('does not follow from the id of an image', async () => {
    const { id } = (await world.engine.findImage('nginx:1.28')) ?? expect.unreachable();
    const digits = id.replace('sha256:', '');
    for (const reference of [id, digits, digits.slice(0, 12), digits.slice(0, 4)])
      expect(await run(reference), reference).toMatchObject({ exitCode: 2, stderr: containing('--service NAME') });
    expect(await listStarted()).toEqual([]);
    expect(await run(`--service web ${id}`)).toMatchObject({ exitCode: 0 });
  });

  it('is the same as with the flags, so either line repeats the other', async () => {
    await run('nginx:1.28');
    expect((await run('--service nginx --port 80 nginx:1.28')).stdout).toContain('nginx-1: kept');
    expect((await run('nginx:1.28')).stdout).toContain('nginx-1: kept');
  });
});

describe('the port of containers run', () => {
  it.each([
    ['-p 8080:81 nginx:1.28', {}, 81],
    ['-p 8080:443 -p 8081:443 wide:1', {}, 443],
    ['-p 81 -p 82 nginx:1.28', {}, 80],
    ['-p 8080:81 --port 82 nginx:1.28', {}, 82],
    ['-p 8080:81 nginx:1.28', { ZKD_PORT: '83' }, 83],
    ['dns:1', {}, 8053],
  ])('follows from "%s" with %o', async (line, env, port) => {
    world.engine.addImage('dns:1', { exposes: [8053], exposesUdp: [53] });
    expect(await run(`--name web ${line}`, { env })).toMatchObject({ exitCode: 0 });
    expect(await listStarted()).toEqual([`web web:${port}`]);
  });

  it.each([
    ['wide:1', 'image "wide:1" exposes the TCP ports 80 and 443'],
    ['worker:1', 'image "worker:1" exposes no TCP port'],
    ['-p 81 -p 82 worker:1', 'the ports 81 and 82 are published, and image "worker:1" exposes no TCP port'],
  ])('is required for "%s", and the error names the candidates', async (line, candidates) => {
    const { exitCode, stderr } = await run(line);
    expect(exitCode).toBe(2);
    expect(stderr.replaceAll(/\s+/g, ' ')).toContain(candidates);
    expect(stderr).toContain('--port PORT');
    expect(await listStarted()).toEqual([]);
  });

  it.each(['missing', 'always'])('is read from an image that --pull %s pulls once', async (policy) => {
    world.engine.onPull = () => ({ exposes: [6379] });
    expect(await run(`--pull ${policy} redis:8`)).toMatchObject({ exitCode: 0 });
    expect(await listStarted()).toEqual(['redis-1 redis:6379']);
    expect(countPulls()).toBe(1);
  });

  it.each(['--pull never', '--pull never --dry-run'])('cannot be read from a missing image with %s', async (flags) => {
    expect(await run(`${flags} redis:8`)).toMatchObject({ exitCode: 5 });
  });

  it('is not worth a pull if the ensemble does not exist', async () => {
    expect(await run('--cluster typo redis:8')).toMatchObject({ exitCode: 3 });
    expect(countPulls()).toBe(0);
  });
});

describe('a dry run of containers run without --port', () => {
  it('pulls nothing, and says that the port is not known yet', async () => {
    expect(await run('--dry-run redis:8')).toMatchObject({
      exitCode: 0,
      stdout: containing('pull image redis:8\ncreate container redis-1\n'),
      stderr: containing('known only after the pull'),
    });
    expect(await run('--dry-run --pull always nginx:1.28')).toMatchObject({ stdout: containing('pull image') });
    expect(countPulls()).toBe(0);
    expect(await listStarted()).toEqual([]);
  });

  it('fails like the real run if the image has several ports', async () => {
    expect(await run('--dry-run wide:1')).toMatchObject({ exitCode: 2, stderr: containing('80 and 443') });
  });

  it('does not report the unknown port as a difference from an existing container', async () => {
    await run('nginx:1.28');
    const { exitCode, stderr } = await run('--dry-run nginx:1.29');
    expect(exitCode).toBe(4);
    expect(stderr).not.toContain('--port');
  });
});

describe('the command of containers run', () => {
  it('needs no "--"', async () => {
    expect(await run('-d --replicas 1 nginx:1.28 sh -c date')).toMatchObject({ exitCode: 0 });
    expect(world.engine.container('nginx-1').spec.command).toEqual(['sh', '-c', 'date']);
  });

  it.each(['serve --port 81', 'python -m http.server'])('keeps a flag that zkd also has: %s', async (words) => {
    expect(await run(`nginx:1.28 ${words}`)).toMatchObject({ exitCode: 0 });
    expect(world.engine.container('nginx-1').spec.command).toEqual(words.split(' '));
  });
});

describe('containers run, if it cannot start an agent,', () => {
  const START_AGENT = 'zkd containers agent --explicit --detach';

  it('says that nothing will be registered, and suggests the agent without starting it', async () => {
    const { exitCode, stderr } = await run('nginx:1.28');
    expect(exitCode).toBe(0);
    expect(stderr).toContain('No agent is running, so nothing will be registered');
    expect(stderr).toContain(`${START_AGENT} --filter network=zkd-zk`);
    expect(world.znodes.requests.filter(({ method }) => /^(create|set|transact)/.test(method))).toEqual([]);
  });

  it.each([
    ['--json', START_AGENT],
    ['--wait --timeout 100ms', 'zkd cluster start zk'],
  ])('names a command in a warning with %s', async (flags, command) => {
    expect((await run(`${flags} nginx:1.28`)).stderr).toMatch(new RegExp(`Warning: No agent.*${command}`));
  });

  it('suggests the list once an agent runs', async () => {
    const { id } = await world.engine.identify();
    await runCommand('znode:create', [`${agentLeasePath(id, '/docker')}/turn-`, '--sequential', '--parents'], world);
    const { stderr } = await run('nginx:1.28');
    expect(stderr).toContain('next: zkd containers ls nginx');
    expect(stderr).not.toContain('agent');
  });

  it('claims nothing if ZooKeeper cannot be reached', async () => {
    const openError = new ZkdError('zookeeper-unavailable', 'There is no quorum');
    const { exitCode, stderr } = await run('nginx:1.28', { openError });
    expect(exitCode).toBe(0);
    expect(stderr).toContain('Cannot check whether an agent is running: There is no quorum');
    expect(stderr).not.toContain('No agent');
  });
});
