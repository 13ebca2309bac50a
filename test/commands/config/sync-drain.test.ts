/** `config sync --service --restart` drains each instance for its restart. */
import { beforeEach, describe, expect, it } from 'vitest';
import { retryUntil } from '../../../src/runtime/async/retry-until.js';
import { isDrained, readMarks, restartMark, setMark } from '../../../src/services/registry/index.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { runCommand } from '../../support/run-command.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';
import { createRegistryWorld, type RegistryWorld } from '../../support/worlds/registry-world.js';
import { CONNECT } from '../../support/worlds/znode-world.js';

useQuickTime({ maxJumpMs: 100 });

let world: RegistryWorld;
let ids: string[];
/** The instances that were drained at each restart. */
let drainedAtRestarts: string[][];
let onRestart: (id: string) => void;

const config = (verb: string, ...argv: string[]) =>
  runCommand(
    `config:${verb}`,
    argv,
    { ...createWorld(), engine: world.engine, znodes: world.znodes },
    { env: { ZKD_CONNECT: CONNECT } },
  );
const sync = (...argv: string[]) => config('sync', 'shop', '--service', 'web', '--path', '/app.env', ...argv);

async function drained(): Promise<string[]> {
  const session = await openFakeSession(world.znodes);
  const { children } = await session.children('/docker/web');
  const names: string[] = [];
  for (const name of children.toSorted()) {
    const { data } = await session.get(`/docker/web/${name}`);
    if (data.includes('"enabled":false')) names.push(name);
  }
  return names;
}

/** Leaves the first instance as a killed delivery of this file does. */
async function leaveDrained(path: string): Promise<void> {
  const session = await openFakeSession(world.znodes);
  const engine = await world.engine.identify();
  await setMark(session, engine.id, restartMark(ids[0] ?? '', [path]), 'persistent');
  await world.run('agent', ['--once']);
  expect(await drained()).toEqual(['one']);
}

beforeEach(async () => {
  world = await createRegistryWorld();
  const { engine } = world;
  ids = [];
  for (const name of ['one', 'two']) {
    const labels = { 'zkd.service': 'web', 'zkd.port': '80', 'zkd.id': name };
    const id = await engine.createContainer({ name, image: 'web:1', network: 'app', labels });
    await engine.startContainer(id);
    ids.push(id);
  }
  await world.run('agent', ['--once']);
  await config('set', 'shop/color', 'blue');
  drainedAtRestarts = [];
  onRestart = () => undefined;
  const restart = engine.restartContainer.bind(engine);
  engine.restartContainer = async (id, options) => {
    drainedAtRestarts.push(await drained());
    await restart(id, options);
    onRestart(id);
  };
});

describe('a delivery that restarts the instances of a service', () => {
  it('drains one at a time, and leaves no mark', async () => {
    expect(await sync('--restart')).toMatchObject({ exitCode: 0 });
    expect(drainedAtRestarts).toEqual([['one'], ['two']]);
    expect(await drained()).toEqual([]);
    const engine = await world.engine.identify();
    expect(await readMarks(await openFakeSession(world.znodes), engine.id)).toEqual(new Set());
  });

  it('does not end the drain of a user', async () => {
    await world.run('drain', ['two']);
    expect(await sync('--restart')).toMatchObject({ exitCode: 0 });
    expect(await drained()).toEqual(['two']);
  });

  it('puts an instance back into service after its rollback', async () => {
    onRestart = (id) => world.engine.setHealth(id, drainedAtRestarts.length === 1 ? 'unhealthy' : 'healthy');
    expect(await sync('--restart', '--health-timeout', '300ms')).toMatchObject({ exitCode: 9 });
    expect(drainedAtRestarts).toEqual([['one'], ['one']]);
    expect(await drained()).toEqual([]);
  });

  it('does not start an instance that is stopped before it gets requests again', async () => {
    const session = await openFakeSession(world.znodes);
    const [first = ''] = ids;
    const engine = await world.engine.identify();
    // The delivery waits for the instance while its registration is missing.
    onRestart = (id) => void (id === first && session.delete('/docker/web/one'));
    const syncing = sync('--restart');
    const isMarked = async () => isDrained(await readMarks(session, engine.id), first);
    // expect.poll waits in real time, in which the fake clock would let the delivery finish.
    const isWaiting = async () => (drainedAtRestarts.length === 1 && !(await isMarked())) || undefined;
    expect(await retryUntil(isWaiting, { intervalMs: 10, timeoutMs: 30_000 })).toBe(true);
    await world.engine.stopContainer(first);
    expect(await syncing).toMatchObject({ exitCode: 0 });
    expect(await world.engine.findContainer(first)).toMatchObject({ state: 'exited' });
  });

  it.each(['/app.env', '/other.env'])(
    'ends the drain of a killed delivery of %s, even with nothing to do',
    async (path) => {
      await sync();
      await leaveDrained(path);
      expect(await sync()).toMatchObject({ exitCode: 0 });
      expect(await drained()).toEqual([]);
    },
  );
});
