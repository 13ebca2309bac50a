/** Fails each engine call of a diagnosis in turn. */
import { describe, expect, it } from 'vitest';
import { ZkdError } from '../../src/errors.js';
import { useFakeHostPorts } from '../fakes/fake-host-ports.js';
import { interceptEngine, type Interceptor } from '../fakes/intercepted-engine.js';
import { runCommand } from '../support/run-command.js';
import { useQuickTime } from '../support/run/quick-time.js';
import { createWorld, type World } from '../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

const NO_SPACE = new ZkdError('failure', 'Cannot read: no space left on device', {
  details: { reason: 'disk-full', engine: 'no space left on device' },
});

async function createOutage(kind: string): Promise<World> {
  const world = createWorld();
  if (kind === 'secure') await runCommand('cluster:up', ['zk', '--secure'], world);
  else await world.up();
  await world.stop({ members: [2, 3], force: true });
  if (kind === 'unmanaged')
    for (const id of [1, 2, 3]) Object.assign(world.engine.container(`zkd-zk-${id}`).spec, { labels: {} });
  return world;
}

function run(world: World, line: string, interceptor: Interceptor) {
  const [id = '', ...args] = line.split(' ');
  return runCommand(id, [...args, '--json'], { ...world, engine: interceptEngine(world.engine, interceptor) });
}

it.each([
  ['doctor zk', 'plain'],
  ['doctor zk', 'secure'],
  ['doctor --connect 127.0.0.1:2181,127.0.0.1:2182,127.0.0.1:2183', 'unmanaged'],
  ['cluster:status zk', 'plain'],
  ['cluster:status zk', 'secure'],
])('"%s" has a result for a %s ensemble, whichever call fails', { timeout: 120_000 }, async (line, kind) => {
  const world = await createOutage(kind);
  const methods: string[] = [];
  await run(world, line, ({ method }) => void methods.push(method));
  expect(methods.length).toBeGreaterThan(5);
  const fatal: string[] = [];
  for (const [position, method] of methods.entries()) {
    const { exitCode } = await run(world, line, ({ index }) => {
      if (index === position + 1) throw NO_SPACE;
    });
    if (exitCode !== 10) fatal.push(method);
  }
  // Without the list of its containers, there is no ensemble whose status could be shown.
  expect(fatal).toEqual(line.startsWith('doctor') ? [] : ['listContainers']);
});

describe('if the engine has no space to open the files of a container', () => {
  const failFiles: Interceptor = ({ method }) => {
    if (method === 'readFile' || method === 'findFile') throw NO_SPACE;
  };

  it.each(['doctor zk', 'cluster:status zk'])('"%s" names the disk', async (line) => {
    const { stdout } = await run(await createOutage('plain'), line, failFiles);
    expect(stdout).toContain("no space left on the engine's disk");
  });

  it.each(['cluster:up zk', 'cluster:rescue zk --yes'])('"%s" stops before it starts a member', async (line) => {
    const world = await createOutage('plain');
    const before = await world.inventory();
    expect((await run(world, line, failFiles)).exitCode).toBe(1);
    expect(await world.inventory()).toEqual(before);
  });
});
