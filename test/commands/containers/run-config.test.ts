/** `containers run --config` and `--reload-signal`. */
import { beforeEach, expect, it } from 'vitest';
import { ZkdError } from '../../../src/errors.js';
import { useFakeHostPorts, useRefusedConnections } from '../../fakes/fake-host-ports.js';
import { interceptEngine } from '../../fakes/intercepted-engine.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createTwoJobWorld, type TwoJobWorld } from '../../support/worlds/two-job-world.js';

useFakeHostPorts();
useRefusedConnections();
useQuickTime();

const PATH = '/tmp/shop.json';
const RUN = `containers:run web:1 --service web --port 80 --config shop:${PATH}`;

let world: TwoJobWorld;
let job: TwoJobWorld['a'];
/** The content of the file at each start of a container. */
let atStart: unknown[];
beforeEach(async () => {
  world = await createTwoJobWorld();
  job = world.a;
  await job.succeed('config:set shop/mode live');
  atStart = [];
  world.engine.onStart = ({ files }) => {
    atStart.push(JSON.parse(files.get(PATH)?.content?.toString() ?? 'null'));
  };
});

const readFile = async (name: string): Promise<unknown> => JSON.parse(String(await world.engine.readFile(name, PATH)));
const listSignals = () => world.engine.calls.flatMap(({ method, args }) => (method === 'killContainer' ? args[1] : []));

it('writes the file before each replica starts, and records it as a delivery', async () => {
  await job.succeed(`${RUN} --replicas 2`);
  expect(atStart).toEqual([{ mode: 'live' }, { mode: 'live' }]);
  expect((await job.succeed('config:status')).stdout).toMatch(/web-1.*\n.*web-2/);
});

it('creates a missing folder, also in the replacement of a rollout', async () => {
  job.startAgent();
  await job.succeed('containers:run web:1 --service web --port 80 --config shop:/opt/shop/conf/a.env --wait');
  await job.succeed('containers:rollout web --image web:2');
  expect(String(await world.engine.readFile('web-1', '/opt/shop/conf/a.env'))).toBe('MODE=live\n');
  expect(await world.engine.findFolder('web-1', '/opt/shop')).toMatchObject({ mode: 0o755, uid: 0, gid: 0 });
});

it('suggests a delivery in the same registry if a running replica is outdated', async () => {
  await job.succeed(`${RUN} --root /services`);
  await job.succeed('config:set shop/mode test');
  const { stderr } = await job.succeed(`${RUN} --root /services`);
  expect(stderr).toMatch(/zkd config sync --service web .*--registry \/services/);
});

it('gives every replica version 3 of its label, which the other commands accept', async () => {
  const readLabel = (name: string): unknown => JSON.parse(world.engine.container(name).spec.labels?.['zkd.run'] ?? '');
  job.startAgent();
  await job.succeed('containers:run web:1 --service api --port 80');
  expect(readLabel('api-1')).toMatchObject({ version: 3 });
  await job.succeed(`${RUN} --wait`);
  await job.succeed(RUN);
  await job.succeed('containers:rollout web --replicas 2');
  expect([readLabel('web-1'), readLabel('web-2')]).toMatchObject([{ version: 3 }, { version: 3 }]);
  await job.succeed('containers:rm web --force');
});

it('stores a delivery with the signal, which config sync repeats only after a change', async () => {
  job.startAgent();
  await job.succeed(`${RUN} --reload-signal SIGUSR1 --wait`);
  await job.succeed('config:sync --service web');
  expect(listSignals()).toEqual([]);
  await job.succeed('config:set shop/mode test');
  await job.succeed('config:sync --service web');
  expect(listSignals()).toEqual(['USR1']);
  expect(await readFile('web-1')).toEqual({ mode: 'test' });
});

it('lets a rollout copy the last delivered file and the stored delivery', async () => {
  job.startAgent();
  await job.succeed(`${RUN} --reload-signal USR1 --wait`);
  await job.succeed('config:set shop/mode test');
  await job.succeed('containers:rollout web --image web:2');
  expect(atStart).toEqual([{ mode: 'live' }, { mode: 'live' }]);
  await job.succeed('config:sync --service web');
  expect(listSignals()).toContain('USR1');
  expect(await readFile('web-1')).toEqual({ mode: 'test' });
});

it.each([
  ['does not name a file with which a replica has started', [], false],
  [
    'names a file that has changed since the replicas started',
    ['config:set shop/mode test', 'config:sync --service web'],
    true,
  ],
  [
    'does not name a changed file with which a replica has restarted',
    ['config:set shop/mode test', 'config:sync --service web', 'containers:restart web-2'],
    false,
  ],
])('a failed rollout %s', async (_, lines, isNamed) => {
  job.startAgent();
  for (const line of [`${RUN} --replicas 2 --wait`, ...lines]) await job.succeed(line);
  world.engine.onStart = ({ id }) => world.engine.exit(id, 1);
  const { exitCode, stderr } = await job.run('containers:rollout web --image web:2');
  expect(exitCode).toBe(10);
  expect(stderr.includes(`delivered file ${PATH}`)).toBe(isNamed);
});

it('leaves the file of a running replica alone, and suggests a command that updates it', async () => {
  await job.succeed(RUN);
  await job.succeed('config:set shop/mode test');
  const { stderr } = await job.succeed(`${RUN} --replicas 2`);
  expect([await readFile('web-1'), await readFile('web-2')]).toEqual([{ mode: 'live' }, { mode: 'test' }]);
  const [, words] = /out of date in web-1\. To update it: zkd config sync (.*)/.exec(stderr) ?? [];
  await job.succeed(`config:sync ${words}`);
  expect(await readFile('web-1')).toEqual({ mode: 'test' });
});

it('gives a new replica the last good file if a delivery of the current keys has failed', async () => {
  // A fake container exits when it gets SIGHUP.
  await job.succeed(`${RUN} --reload-signal HUP`);
  await job.succeed('config:set shop/mode broken');
  expect(await job.run('config:sync --service web')).toMatchObject({ exitCode: 9 });
  const { stderr } = await job.succeed(`${RUN} --reload-signal HUP --replicas 2`);
  expect(stderr).toContain(`The replicas get the last delivered ${PATH}`);
  expect(await readFile('web-2')).toEqual({ mode: 'live' });
});

it('writes the file of a job, and records no delivery', async () => {
  const recordStart = world.engine.onStart;
  world.engine.onStart = async (container) => {
    await recordStart?.(container);
    world.engine.exit(container.id, 0);
  };
  await job.succeed(`containers:run --rm --config shop:${PATH} web:1`);
  expect(atStart).toEqual([{ mode: 'live' }]);
  expect((await job.succeed('config:status')).stdout).not.toContain(PATH);
});

it('finishes a run that was killed before it wrote the file', async () => {
  let isKilled = false;
  const killed = interceptEngine(world.engine, ({ method }) => {
    if (isKilled) throw new ZkdError('terminated', 'zkd was killed');
    isKilled = method === 'createContainer';
  });
  await job.run(RUN, killed);
  expect(world.engine.container('web-1').state).toBe('created');
  job.startAgent();
  expect((await job.run('containers:rollout web --image web:2')).stderr).toContain('may not have the files');
  await job.succeed(RUN);
  expect(atStart).toEqual([{ mode: 'live' }]);
});

it.each([
  ['a prefix without keys', '--config other:/tmp/other.json', 3],
  ['a path that is a folder', '--config shop:/tmp', 1],
  ['a relative path', '--config shop:shop.json', 2],
  ['a repeated path', `--config shop:${PATH}`, 2],
  ['an unknown signal', '--reload-signal RELOAD', 2],
])('leaves no container after %s', async (_, flag, exitCode) => {
  expect(await job.run(`${RUN} ${flag}`)).toMatchObject({ exitCode });
  expect(await world.listNames()).toEqual([]);
});

it('rejects --reload-signal without --config', async () => {
  expect(await job.run('containers:run web:1 --port 80 --reload-signal HUP')).toMatchObject({ exitCode: 2 });
});

it('shows the file in a dry run, and writes nothing', async () => {
  const paths = [...job.znodes.tree.paths];
  expect((await job.succeed(`${RUN} --dry-run`)).stdout).toContain(`write ${PATH} to container web-1`);
  expect(await world.listNames()).toEqual([]);
  expect(job.znodes.tree.paths).toEqual(paths);
});
