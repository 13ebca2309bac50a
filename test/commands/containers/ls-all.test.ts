/** The flags of `containers ls` that users know from docker. */
// @module-tag short
import { beforeEach, describe, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { runCommand, type RunOptions, type RunResult } from '../../support/run-command.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

let world: World & { readonly znodes: FakeZooKeeper };
beforeEach(async () => {
  world = { ...createWorld(), znodes: new FakeZooKeeper() };
  world.engine.addImage('web:1');
  await world.up({ explicitSettings: { size: 1 } });
  await zkd('run --service web --port 80 --id one web:1');
  await zkd('agent --once --explicit');
  await zkd('run --service web --port 80 --name stopped --tag blue web:1');
  await zkd('run --service api --port 80 --replicas 2 web:1');
  await world.engine.stopContainer('stopped');
  world.engine.exit('api-2', 3);
});

function zkd(line: string, options?: RunOptions): Promise<RunResult> {
  const [id = '', ...argv] = line.split(' ');
  return runCommand(`containers:${id}`, argv, world, options);
}

async function listNames(flags: string, options?: RunOptions): Promise<string[]> {
  const { stdout } = await zkd(`ls --output name ${flags}`.trim(), options);
  return stdout.split('\n').filter(Boolean);
}

const containing = (text: string): string => expect.stringContaining(text) as string;

describe('containers ls --all', () => {
  it.each(['--all', '-a'])('shows the containers without a record as rows with the reason: %s', async (flag) => {
    const { exitCode, stdout, stderr } = await zkd(`ls ${flag}`);
    const [, ...lines] = stdout.trimEnd().split('\n');
    expect(exitCode).toBe(0);
    expect(lines.map((line) => line.split(/ {2,}/))).toEqual([
      ['api', '-', '-', 'api-1', 'web:1', 'running', '-', '-', containing('no agent is running')],
      ['api', '-', '-', 'api-2', 'web:1', 'exited', '-', '-', containing('exit code 3')],
      ['web', 'one', containing(':80'), 'web-1', 'web:1', 'running', '-', containing('s')],
      ['web', '-', '-', 'stopped', 'web:1', 'exited', '-', '-', containing('not registered: it is not running')],
    ]);
    expect(stderr).not.toContain('Warning');
    expect(stderr).toContain('next: zkd cluster start zk');
  });

  it('shows only the container with the given name', async () => {
    const { stdout } = await zkd('ls --all api-2 --json');
    expect(JSON.parse(stdout)).toMatchObject({ containers: [], unregistered: [{ container: 'api-2' }] });
    expect(await listNames('--all api-2')).toEqual(['api-2']);
  });

  it('keeps the records in "containers" of its JSON, and all other containers in "unregistered"', async () => {
    const { containers } = JSON.parse((await zkd('ls --json')).stdout) as { containers: unknown };
    expect(JSON.parse((await zkd('ls --all --json')).stdout)).toEqual({
      containers,
      unregistered: [
        { container: 'api-1', service: 'api', cause: containing('no agent') },
        { container: 'api-2', service: 'api', cause: containing('exit code 3') },
        { container: 'stopped', service: 'web', cause: containing('not running') },
      ],
    });
  });

  it('adds the names of the containers to --output name, which no variable does', async () => {
    expect(await listNames('--all')).toEqual(['api-1', 'api-2', 'web/one', 'stopped']);
    expect(await listNames('', { env: { ZKD_ALL: 'true' } })).toEqual(['web/one']);
  });

  it('selects these rows by service and by tag, too', async () => {
    expect(await listNames('--all web')).toEqual(['web/one', 'stopped']);
    expect(await listNames('--all --tag blue')).toEqual(['stopped']);
    expect(await zkd('ls --all api --tag blue')).toMatchObject({ stderr: containing('No instance is tagged') });
  });

  it('has no row for a container of another ensemble, or for one without a service', async () => {
    await world.up({ name: 'other', explicitSettings: { size: 1, clientPort: 'auto' } });
    await zkd('run --service web --port 80 --name foreign --cluster other web:1');
    await world.engine.startContainer(await world.engine.createContainer({ name: 'plain', image: 'web:1' }));
    expect(await listNames('--all --cluster zk')).toEqual(['api-1', 'api-2', 'web/one', 'stopped']);
    expect(await zkd('ls web --all --cluster zk --output name')).toMatchObject({
      stdout: 'web/one\nstopped\n',
      stderr: expect.not.stringContaining('foreign') as string,
    });
  });

  it('explains an empty list as without the flag', async () => {
    expect((await zkd('ls wbe --all')).stderr).toContain('These services exist: web');
  });
});

it('a template gets the rows of --all, with their causes', async () => {
  const { stdout } = await zkd('ls -aq --format {{.Service}},{{.Container.Name}},{{.Cause}}');
  const rows = stdout.trimEnd().split('\n');
  expect(rows).toHaveLength(4);
  expect(rows).toContain('web,web-1,');
  expect(rows).toContainEqual(expect.stringMatching(/^api,api-2,.*exit code 3/));
});

describe('containers ls -q', () => {
  it.each(['-aq', '-qa', '--all -q'])('prints the names of all containers with %s', async (flags) => {
    expect(await zkd(`ls ${flags}`)).toMatchObject({
      exitCode: 0,
      stdout: 'api-1\napi-2\nweb-1\nstopped\n',
      stderr: '',
    });
  });

  it('prints a container once, and none of another engine', async () => {
    const record = world.znodes.text('/docker/web/one') ?? '';
    const { id: engineId } = await world.engine.identify();
    world.znodes.put('/docker/admin/one', { data: record });
    world.znodes.put('/docker/web/two', { data: record.replace(engineId, 'other').replaceAll('web-1', 'remote-1') });
    world.znodes.put('/docker/web/vm', { data: '{"host":"10.9.9.9","port":80}' });
    expect((await zkd('ls')).stdout).toContain('remote-1');
    expect(await zkd('ls -q')).toMatchObject({ exitCode: 0, stdout: 'web-1\n' });
  });

  it.each(['stop', 'rm -f'])('prints an id for "%s" if the name also means other containers', async (command) => {
    await zkd('run --service front --name api --port 80 web:1');
    const id = world.engine.container('api').id.slice(0, 12);
    expect((await zkd('ls front -aq')).stdout).toBe(`${id}\n`);
    expect(await zkd(`${command} ${id}`)).toMatchObject({ exitCode: 0 });
    const running = (await world.engine.listContainers({})).filter(({ state }) => state === 'running');
    expect(running.map(({ name }) => name).filter((name) => name.startsWith('api'))).toEqual(['api-1']);
  });

  it('prints the name of a container until its service of that name has another', async () => {
    await zkd('run --service db --name db --port 80 web:1');
    expect((await zkd('ls db -aq')).stdout).toBe('db\n');
    await zkd('run --service db --name db-canary --port 80 web:1');
    expect((await zkd('ls db -aq')).stdout).toBe(`${world.engine.container('db').id.slice(0, 12)}\ndb-canary\n`);
  });

  it('prints an id if only a record shows that the name is a service', async () => {
    world.znodes.put('/docker/web-1/vm', { data: '{"host":"10.9.9.9","port":80}' });
    expect((await zkd('ls web -q')).stdout).toBe(`${world.engine.container('web-1').id.slice(0, 12)}\n`);
  });

  it('fails without the engine, instead of printing an empty list', async () => {
    const noEngine = new ZkdError('engine-unavailable', 'No engine');
    const result = await runCommand('containers:ls', ['-q', '--connect', '127.0.0.1:2181'], noEngine);
    expect(result).toMatchObject({ exitCode: 5, stdout: '' });
  });

  it.each(['-aq --output name', '-aq -o table', '-a --quiet'])('keeps the instances for %s', async (flags) => {
    expect(await zkd(`ls ${flags}`)).toMatchObject({ exitCode: 0, stdout: containing('one') });
  });
});

describe('containers ls --service', () => {
  it.each(['--service api', '--service=api', '--filter service=api'])('means the argument: %s', async (flag) => {
    expect(await listNames(`--all ${flag}`)).toEqual(['api-1', 'api-2']);
  });

  it('does not read ZKD_SERVICE', async () => {
    expect(await listNames('', { env: { ZKD_SERVICE: 'api' } })).toEqual(['web/one']);
  });

  it('cannot name a second service', async () => {
    expect(await zkd('ls web --service api')).toMatchObject({ exitCode: 2, stdout: '' });
  });
});
