/** `containers rm` with several names, and with the names of containers. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Engine } from '../../../src/engine/index.js';
import { ZkdError } from '../../../src/errors.js';
import { encodeName } from '../../../src/services/registry/index.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { interceptEngine } from '../../fakes/intercepted-engine.js';
import { runCommand, type RunOptions, type RunResult } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

const ALL = ['api-1', 'db-1', 'web-1'];

let world: World & { readonly znodes: FakeZooKeeper };
beforeEach(async () => {
  world = { ...createWorld(), znodes: new FakeZooKeeper() };
  world.engine.addImage('app:1');
  await succeed('cluster:up --size 1 --no-wait');
  for (const service of ['web', 'api', 'db']) await succeed(`containers:run --service ${service} --port 80 app:1`);
});

function zkd(line: string, options: RunOptions = {}, engine: Engine = world.engine): Promise<RunResult> {
  const [id = '', ...argv] = line.split(' ');
  return runCommand(id, argv, { ...world, engine }, options);
}

async function succeed(line: string, options?: RunOptions): Promise<unknown> {
  const { exitCode, stdout } = await zkd(`${line} --json`, options);
  expect(exitCode, stdout).toBe(0);
  return JSON.parse(stdout);
}

async function listRemaining(): Promise<string[]> {
  const containers = await world.engine.listContainers({ 'zkd.service': true });
  return containers.map(({ name }) => name).sort();
}

/** Returns an engine that calls `act` before it stops this container. */
function beforeStopOf(name: string, act: () => void): Engine {
  const { id } = world.engine.container(name);
  return interceptEngine(world.engine, ({ method, args }) => {
    if (method === 'stopContainer' && args[0] === id) act();
  });
}

function failAsBusy(): never {
  throw new ZkdError('conflict', 'The device is busy');
}

const containing = (text: string): string => expect.stringContaining(text) as string;
const removalOf = (service: string, containers = [`${service}-1`]): object => ({
  service,
  changed: containers.length > 0,
  containers,
  keptVolumes: [],
  keptBalancers: [],
});

describe('containers rm of several services', () => {
  it('removes them in the given order, and ignores repetitions', async () => {
    expect(await zkd('containers:rm web api web -f')).toMatchObject({
      exitCode: 0,
      stdout: 'web-1: removed (on ensemble "zk")\napi-1: removed (on ensemble "zk")\n',
    });
    expect(await listRemaining()).toEqual(['db-1']);
  });

  it('prints one entry for each service, also for a single one', async () => {
    const result = { services: [removalOf('web'), removalOf('api')], skipped: [], changed: true };
    expect(await succeed('containers:rm web api --dry-run')).toEqual({ ...result, dryRun: true });
    expect(await listRemaining()).toEqual(ALL);
    expect(await succeed('containers:rm web api --force')).toEqual({ ...result, dryRun: false });
    expect(await succeed('containers:rm db db --force')).toEqual({
      ...result,
      services: [removalOf('db')],
      dryRun: false,
    });
  });

  it('removes nothing if a name is unknown, and reports each such name', async () => {
    const { exitCode, stderr } = await zkd('containers:rm web typo api other --force');
    expect(exitCode).toBe(3);
    expect(stderr).toMatch(/"typo"[^]*"other"[^]*Nothing was removed[^]*--missing-ok/);
    expect(await listRemaining()).toEqual(ALL);
  });

  it.each(['web/abc', ''])('removes nothing if one name is "%s"', async (name) => {
    expect(await zkd(`containers:rm web ${name} --force`)).toMatchObject({ exitCode: 2 });
    expect(await listRemaining()).toEqual(ALL);
  });

  it('skips the unknown names with --missing-ok', async () => {
    const line = 'containers:rm typo web --force --missing-ok';
    const services = [removalOf('typo', []), removalOf('web')];
    expect(await succeed(line)).toEqual({ services, skipped: [], changed: true, dryRun: false });
    expect(await succeed(line)).toMatchObject({ changed: false });
  });

  it.each([
    [true, 0, ['db-1']],
    [false, 12, ALL],
  ])('asks once for all of them, and follows the answer %s', async (isConfirmed, exitCode, remaining) => {
    const questions: string[] = [];
    const answer = (question: string): boolean => {
      questions.push(question);
      return isConfirmed;
    };
    expect(await zkd('containers:rm web api', { tty: true, answer })).toMatchObject({ exitCode });
    expect(questions).toEqual([containing('2 running containers of services "web" and "api"')]);
    expect(await listRemaining()).toEqual(remaining);
  });

  it('keeps a stopped service if a running one lacks its confirmation', async () => {
    await world.engine.stopContainer('web-1');
    expect(await zkd('containers:rm web api')).toMatchObject({ exitCode: 12, stderr: containing('Service "api"') });
    expect(await listRemaining()).toEqual(ALL);
  });

  it('removes nothing if a container of the second one is started during the prompt', async () => {
    await world.engine.stopContainer('api-1');
    const answer = (): Promise<boolean> => world.engine.startContainer('api-1').then(() => true);
    expect(await zkd('containers:rm web api', { tty: true, answer })).toMatchObject({ exitCode: 4 });
    expect(await listRemaining()).toEqual(ALL);
  });

  it('stops at a failure, reports what is removed and what is left, and finishes as it advises', async () => {
    const line = 'containers:rm web api db --force';
    const { stdout } = await zkd(`${line} --json`, {}, beforeStopOf('api-1', failAsBusy));
    expect(JSON.parse(stdout)).toMatchObject({
      error: {
        exitCode: 9,
        message: containing('The device is busy'),
        suggestions: [containing('--missing-ok')],
        details: { removedServices: [removalOf('web')], remainingServices: ['api', 'db'] },
      },
    });
    expect(await listRemaining()).toEqual(['api-1', 'db-1']);
    await succeed(`${line} --missing-ok`);
    expect(await listRemaining()).toEqual([]);
  });

  it('keeps the exit code of a failure before anything is removed', async () => {
    const engine = beforeStopOf('web-1', failAsBusy);
    expect(await zkd('containers:rm typo web api -f --missing-ok', {}, engine)).toMatchObject({ exitCode: 4 });
    expect(await listRemaining()).toEqual(ALL);
  });

  it('starts no other removal after SIGINT, and says what it has removed', async () => {
    const send = signalsFromNow();
    const engine = beforeStopOf('api-1', () => send('SIGINT'));
    const result = await zkd('containers:rm web api db --force', {}, engine);
    expect(result).toMatchObject({ exitCode: 130, stderr: containing('Removed: web') });
    expect(world.engine.container('db-1').state).toBe('running');
  });

  it('takes the leases in the order of their names, and removes nothing until it has all', async () => {
    const { id } = await world.engine.identify();
    const leases = `/zkd/rollouts/${encodeName(id)}`;
    await succeed(`znode:create ${leases}/web/turn- --sequential --parents`);
    let messages = '';
    const removal = zkd('containers:rm web api --force', {
      onOutput({ stderr }) {
        messages = stderr;
      },
    });
    await expect.poll(() => messages).toContain('Waiting for another rollout');
    expect(await listRemaining()).toEqual(ALL);
    expect(world.znodes.text(`${leases}/api/turn-0000000000`)).toContain('removal');
    world.znodes.remove(`${leases}/web/turn-0000000000`);
    expect(await removal).toMatchObject({ exitCode: 0 });
  });

  it('names all of them in the confirmation for a protected remote', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'zkd-remotes-'));
    onTestFinished(() => rm(folder, { recursive: true }));
    const env = { XDG_CONFIG_HOME: folder };
    await succeed('remote:add prod --connect outside:2181 --protect', { env });
    for (const name of ['shop', 'blog'])
      await succeed(`containers:run --name ${name} --port 80 --cluster prod --network zkd-zk --yes app:1`, { env });
    const line = 'containers:rm shop blog -f --cluster prod';
    expect(await zkd(line, { env })).toMatchObject({ exitCode: 2 });
    const answer = (question: string): boolean => question.includes('"zkd containers rm shop blog"');
    expect(await zkd(line, { env, tty: true, answer })).toMatchObject({ exitCode: 0 });
    expect(await listRemaining()).toEqual(ALL);
  });

  it('advises the removal of the ensemble during an outage', async () => {
    const openError = new ZkdError('zookeeper-unavailable', 'There is no quorum');
    const { stderr } = await zkd('containers:rm web api --force', { openError });
    expect(stderr).toContain('zkd cluster down zk --services');
  });

  it('points to compose up only for the projects that use the selected ZooKeeper', async () => {
    for (const [project, network] of [
      ['store', 'zkd-zk'],
      ['foreign', undefined],
    ] as const) {
      const labels = {
        'com.docker.compose.project': project,
        'com.docker.compose.service': 'shop',
        'com.docker.compose.project.config_files': `/srv/${project}/compose.yaml`,
        'com.docker.compose.project.working_dir': `/srv/${project}`,
        'com.docker.compose.config-hash': 'abc',
        'zkd.service': 'shop',
      };
      await world.engine.createContainer({ name: `${project}-shop-1`, image: 'app:1', labels, network });
    }
    for (const line of ['containers:rm shop --force --cluster zk', 'containers:rollout shop --cluster zk']) {
      const { stderr } = await zkd(line);
      expect(stderr).toContain('zkd compose up -p store');
      expect(stderr).not.toContain('zkd compose up -p foreign');
    }
  });

  it('finds their ensemble after it is gone', async () => {
    await succeed('cluster:down zk --volumes --force');
    await succeed('containers:rm typo web api --force --missing-ok');
    expect(await listRemaining()).toEqual(['db-1']);
  });
});

describe('containers rm with the services of two ensembles', () => {
  beforeEach(async () => {
    await succeed('cluster:up other --size 1 --no-wait --client-port auto');
    await succeed('containers:run --service blog --port 80 --cluster other app:1');
  });

  it('removes nothing, and names the other ensemble', async () => {
    expect(await zkd('containers:rm web blog --force --cluster zk')).toMatchObject({
      exitCode: 3,
      stderr: containing('zkd containers rm blog --cluster other'),
    });
    expect(await listRemaining()).toHaveLength(4);
  });

  it('removes only those of the selected one with --missing-ok', async () => {
    expect(await zkd('containers:rm web blog --force --cluster zk --missing-ok')).toMatchObject({
      exitCode: 0,
      stderr: containing('blog-1 belongs to ensemble "other"'),
    });
    expect(await listRemaining()).toEqual(['api-1', 'blog-1', 'db-1']);
  });

  it('chooses neither after both are gone', async () => {
    for (const name of ['zk', 'other']) await succeed(`cluster:down ${name} --volumes --force`);
    const { exitCode, stderr } = await zkd('containers:rm web blog --force');
    expect(exitCode).toBe(2);
    expect(stderr).toMatch(/--cluster zk[^]*--cluster other/);
    expect(await listRemaining()).toHaveLength(4);
  });

  it('skips a container of the other one', async () => {
    await succeed('containers:run --service web --port 80 --name live --cluster other app:1');
    expect(await zkd('containers:rm live web-1 --force --cluster zk')).toMatchObject({
      exitCode: 0,
      stderr: containing('live belongs to ensemble "other", so it is not removed'),
    });
    expect(await listRemaining()).toEqual(['api-1', 'blog-1', 'db-1', 'live']);
  });

  it.each([
    ['zkd-other', 0],
    ['zkd-zk', 9],
  ])('leaves a container of docker on network %s, and exits with %d', async (network, exitCode) => {
    await world.engine.createContainer({ name: 'manual', image: 'app:1', network, labels: { 'zkd.service': 'web' } });
    for (const name of ['web', 'manual'])
      expect(await zkd(`containers:rm ${name} zkd-other-1 --force --cluster zk`)).toMatchObject({ exitCode });
    expect(await listRemaining()).toEqual(['api-1', 'blog-1', 'db-1', 'manual']);
  });
});

describe('containers rm with the names of containers', () => {
  beforeEach(() => succeed('containers:run --service web --port 80 --replicas 3 app:1').then(() => undefined));

  it('removes only those containers, by name or id, and lists them under their service', async () => {
    const { id } = world.engine.container('web-3');
    expect(await zkd('containers:rm web-1')).toMatchObject({ exitCode: 12 });
    expect(await succeed(`containers:rm web-1 api ${id.slice(0, 12)} --force`)).toMatchObject({
      services: [removalOf('web', ['web-1', 'web-3']), removalOf('api')],
    });
    expect(await listRemaining()).toEqual(['db-1', 'web-2']);
  });

  it('does not take the beginning of an id for a container', async () => {
    const { id } = world.engine.container('web-3');
    expect(await zkd(`containers:rm ${id.slice(0, 11)} --force`)).toMatchObject({ exitCode: 3 });
  });

  it.each(['web web-1', 'web-1 web'])('removes the whole service for "%s"', async (names) => {
    await succeed(`containers:rm ${names} --force`);
    expect(await listRemaining()).toEqual(['api-1', 'db-1']);
  });

  it('skips each container that containers run has not created, and says whose it is', async () => {
    const labels = { 'com.docker.compose.project': 'store', 'zkd.service': 'web' };
    await world.engine.createContainer({ name: 'store-web-1', image: 'app:1', labels });
    const { exitCode, stdout } = await zkd('containers:rm -f store-web-1 zkd-zk-1 web-1 web-2 web-3 api-1 db-1 --json');
    expect(exitCode).toBe(9);
    const skipped = [
      { container: 'store-web-1', cause: containing('compose project "store"') },
      { container: 'zkd-zk-1', cause: containing('member of ensemble "zk"') },
    ];
    const details = { skipped, changed: true, remainingContainers: ['store-web-1', 'zkd-zk-1'] };
    expect(JSON.parse(stdout)).toMatchObject({ error: { details } });
    for (const line of ['store-web-1 -f', 'store-web-1 --dry-run', 'web --missing-ok'])
      expect(await zkd(`containers:rm ${line}`), line).toMatchObject({ exitCode: 9 });
    expect(await listRemaining()).toEqual(['store-web-1']);
    expect(world.engine.container('zkd-zk-1').state).toBe('running');
  });

  it('finds their ensemble after it is gone', async () => {
    await succeed('cluster:down zk --volumes --force');
    await succeed('containers:rm web-2 --force');
    expect(await listRemaining()).toEqual([...ALL, 'web-3']);
  });
});

it('containers rm accepts an empty list only with --force or --missing-ok', async () => {
  for (const flag of ['-f', '--missing-ok'])
    expect(await succeed(`containers:rm ${flag}`)).toEqual({
      services: [],
      skipped: [],
      changed: false,
      dryRun: false,
    });
  expect(await zkd('containers:rm')).toMatchObject({ exitCode: 2 });
  expect(await listRemaining()).toEqual(ALL);
});

it('containers rm prefers a service to a container of the same name', async () => {
  await succeed('containers:run --service web-1 --port 80 app:1');
  expect(await succeed('containers:rm web-1 --force')).toMatchObject({ services: [{ containers: ['web-1-1'] }] });
  expect(await listRemaining()).toEqual(ALL);
});

it('containers rm -v removes anonymous volumes, and does not replace -f', async () => {
  expect(await zkd('containers:rm web -v')).toMatchObject({ exitCode: 12 });
  expect(await succeed('containers:rm web -fv')).toMatchObject({ services: [{ removedVolumes: [] }] });
});

it('a value after a switch is not taken for a service', async () => {
  expect(await zkd('containers:rm web --force --volumes false --missing-ok')).toMatchObject({ exitCode: 2 });
  expect(await listRemaining()).toEqual(ALL);
});
