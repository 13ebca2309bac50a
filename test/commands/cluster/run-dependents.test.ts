/** What happens to the containers and balancers of a temporary ensemble. */
import { beforeEach, describe, expect, it } from 'vitest';
import { removeAbandoned } from '../../../src/cluster/index.js';
import type { Engine } from '../../../src/engine/index.js';
import { FakeHaproxy } from '../../fakes/fake-haproxy.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { FakeZooKeeper } from '../../fakes/fake-session.js';
import { interceptEngine } from '../../fakes/intercepted-engine.js';
import { runJson } from '../../support/run-command.js';
import { createWorld, type World } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();

let world: World & { readonly znodes: FakeZooKeeper };
beforeEach(() => {
  world = { ...createWorld(), znodes: new FakeZooKeeper() };
  for (const image of ['web:1', 'web:2', 'haproxy:2.6']) world.engine.addImage(image);
  new FakeHaproxy(world.engine);
});

function zkd(line: string) {
  const [id = '', ...argv] = line.split(' ');
  return runJson(id, argv, world);
}

async function succeed(line: string): Promise<void> {
  const { exitCode, stdout } = await zkd(line);
  expect(exitCode, stdout).toBe(0);
}

const explicitSettings = { size: 1, clientPort: 'auto' } as const;
const startRun = (name: string) => world.up({ name, explicitSettings, owner: '{}' });
const find = (name: string) => world.engine.findContainer(name);

/** Removes the ensemble as the watchdog does, and returns the warnings. */
async function endRun(name: string, engine: Engine = world.engine): Promise<string[]> {
  const warnings: string[] = [];
  const observer = { start() {}, end() {}, update() {}, warn: (text: unknown) => void warnings.push(String(text)) };
  await removeAbandoned([name], {
    engine,
    probe: world.zooKeeper.probe,
    observer,
    signal: new AbortController().signal,
  });
  return warnings;
}

/** Ends the run as release 0.11.0 did, which only stopped the container. */
async function leaveBehind(container: string, ensemble: string): Promise<void> {
  await world.engine.stopContainer(container);
  await succeed(`cluster:down ${ensemble} --volumes`);
}

const RUN = 'containers:run --service web --port 80';

describe.each([
  ['a container', 'web-1', `${RUN} web:1`, `${RUN} missing:1`],
  ['a balancer', 'zkd-lb-web', 'lb:up web', 'lb:up web --image missing:1'],
])('%s of a temporary ensemble', (_, name, create, createWithoutImage) => {
  let id: string;
  beforeEach(async () => {
    await startRun('first');
    await succeed(create);
    ({ id } = world.engine.container(name));
    await startRun('second');
  });

  async function expectFallback(): Promise<void> {
    const before = await find(name);
    await succeed(`${create} --cluster second`);
    expect(await find(`second-${name}`)).toBeDefined();
    await world.engine.removeContainer(`second-${name}`, { force: true });
    expect(await find(name)).toEqual(before);
  }

  it.each(['running', 'stopped'])('is removed with it if it is %s', async (state) => {
    if (state === 'stopped') await world.engine.stopContainer(id);
    await endRun('first');
    expect(await find(id)).toBeUndefined();
  });

  it('is replaced by the next run if an earlier release has left it behind', async () => {
    await leaveBehind(name, 'first');
    await succeed(create);
    expect(await find(id)).toBeUndefined();
    expect(await find(name)).toMatchObject({ state: 'running', networks: [{ name: 'zkd-second' }] });
  });

  it('does not pass its fate on through an image that was committed from it', async () => {
    world.engine.addImage('copy:1', { labels: world.engine.container(name).spec.labels });
    await world.engine.removeContainer(id, { force: true });
    await world.engine.startContainer(
      await world.engine.createContainer({ name, image: 'copy:1', network: 'zkd-first' }),
    );
    await endRun('first');
    expect(await find(name)).toMatchObject({ state: 'running' });
    await world.engine.stopContainer(name);
    const before = await find(name);
    await zkd(`${create} --cluster second`);
    expect(await find(name)).toEqual(before);
  });

  it('is not removed by a dry run, or if the new image is missing', async () => {
    await leaveBehind(name, 'first');
    const { document } = await zkd(`${create} --dry-run`);
    expect(document['plan']).toEqual([expect.stringContaining(`remove container ${name}`), `create container ${name}`]);
    expect(await zkd(createWithoutImage)).toMatchObject({ exitCode: 5 });
    expect(await find(name)).toMatchObject({ id });
  });

  it('is not removed with another ensemble, even on the network of that ensemble', async () => {
    await world.engine.connectNetwork('zkd-second', id);
    await world.engine.disconnectNetwork('zkd-first', id);
    await endRun('second');
    expect(await find(name)).toMatchObject({ state: 'running' });
  });

  it('is neither removed nor replaced if it has another network', async () => {
    await world.engine.createNetwork({ name: 'app' });
    await world.engine.connectNetwork('app', id);
    await endRun('first');
    expect(await find(name)).toMatchObject({ state: 'running' });
    await expectFallback();
  });

  it('is not replaced while its ensemble or the data of that ensemble exists', async () => {
    await world.engine.stopContainer(id);
    await expectFallback();
    await succeed('cluster:down first');
    await expectFallback();
  });

  it('is started and removed by a run with the same name if it was left behind', async () => {
    await leaveBehind(name, 'first');
    await startRun('first');
    await succeed(`${create} --cluster first`);
    expect(await find(name)).toMatchObject({ id, state: 'running' });
    await endRun('first');
    expect(await find(name)).toBeUndefined();
  });

  it('does not keep the ensemble from being removed if it cannot be stopped', async () => {
    const engine = interceptEngine(world.engine, ({ method, args }) => {
      if (method === 'stopContainer' && args[0] === id) throw new Error('The device is busy');
    });
    expect(await endRun('first', engine)).toContainEqual(expect.stringContaining(`${name}: The device is busy`));
    expect(await find('zkd-first-1')).toBeUndefined();
  });

  it('is replaced by that of a permanent ensemble, which is never replaced itself', async () => {
    await leaveBehind(name, 'first');
    await world.up({ name: 'live', explicitSettings });
    await succeed(`${create} --cluster live`);
    await world.engine.stopContainer(name);
    await succeed('cluster:down live --volumes');
    await expectFallback();
  });
});

describe('a temporary ensemble', () => {
  beforeEach(async () => {
    await startRun('ci');
  });

  it("does not remove the user's own containers", async () => {
    const spec = { name: 'own', image: 'web:1', network: 'zkd-ci', labels: { 'zkd.service': 'web' } };
    await world.engine.startContainer(await world.engine.createContainer(spec));
    await endRun('ci');
    expect(await find('own')).toMatchObject({ state: 'running' });
  });

  it('removes a container that was created with its address, and a balancer that was replaced', async () => {
    await succeed(`${RUN} --connect zkd-ci-1:2181 --network zkd-ci web:1`);
    await succeed('lb:up web');
    await succeed('lb:up web --publish 8080');
    await endRun('ci');
    for (const name of ['web-1', 'zkd-lb-web']) expect(await find(name)).toBeUndefined();
  });

  it('removes the anonymous volumes of its services, and keeps the named ones', async () => {
    world.engine.addImage('db:1', { volumes: ['/own'] });
    await succeed(`${RUN} --volume named:/named db:1`);
    expect(await endRun('ci')).toContainEqual(expect.stringMatching(/: docker volume rm named$/));
    expect(await world.engine.listVolumes({})).toMatchObject([{ name: 'named' }]);
  });

  it('names the volumes of its removed containers and those of an earlier run that it has used, but no others', async () => {
    await startRun('other');
    await succeed(`${RUN} --cluster other --volume others:/data web:1`);
    await succeed('containers:run --cluster other --service db --port 80 --volume reused:/data web:1');
    await endRun('other');
    await world.engine.createVolume('fixtures');
    await succeed('containers:run --cluster ci --service db --port 80 --volume reused:/a --volume fixtures:/b web:1');
    await succeed('containers:run --cluster ci --service old --port 80 --volume early:/a --volume gone:/b web:1');
    await succeed('containers:rm old --cluster ci --force');
    await world.engine.removeVolume('gone');
    expect(await endRun('ci')).toContainEqual(expect.stringMatching(/: docker volume rm early reused$/));
  });

  it('names no volume if it leaves none', async () => {
    world.engine.addImage('db:1', { volumes: ['/own'] });
    await succeed(`${RUN} db:1`);
    expect(await endRun('ci')).not.toContainEqual(expect.stringContaining('volume'));
  });

  it('replaces a container with other settings only if an earlier run with its name has created it', async () => {
    await succeed(`${RUN} web:1`);
    await world.engine.stopContainer('web-1');
    expect(await zkd(`${RUN} web:2`)).toMatchObject({ exitCode: 4 });
    await leaveBehind('web-1', 'ci');
    await startRun('ci');
    await succeed(`${RUN} web:2`);
    expect(await find('web-1')).toMatchObject({ image: 'web:2' });
  });

  it.each([
    ['ci', 0],
    ['live', 4],
  ])('replaces a container of a committed image only if it was its own: %s', async (cluster, exitCode) => {
    await succeed(`${RUN} web:1`);
    world.engine.addImage('copy:1', { labels: world.engine.container('web-1').spec.labels });
    await world.up({ name: 'live', explicitSettings });
    await succeed(`${RUN} --name copy --cluster ${cluster} copy:1`);
    await world.engine.stopContainer('copy');
    await leaveBehind('web-1', 'ci');
    expect(await zkd(`${RUN} --name copy web:2`)).toMatchObject({ exitCode });
  });

  it('replaces nothing if the name of another replica is taken', async () => {
    await succeed(`${RUN} web:1`);
    await leaveBehind('web-1', 'ci');
    await startRun('next');
    await world.engine.createContainer({ name: 'web-2', image: 'web:1' });
    expect(await zkd(`${RUN} --replicas 2 web:1`)).toMatchObject({ exitCode: 4 });
    expect(await find('web-1')).toMatchObject({ state: 'exited' });
  });
});
