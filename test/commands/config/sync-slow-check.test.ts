/** `config sync` for healthy containers whose health check runs less often than `--health-timeout` allows. */
import { beforeEach, expect, it, onTestFinished } from 'vitest';
import { fileOf, PATH, sync, useConfigDelivery, world } from '../../support/fixtures/config-delivery.js';
import { useQuickTime } from '../../support/run/quick-time.js';

useQuickTime({ maxJumpMs: 100 });
useConfigDelivery();

const NAMES = ['slow-1', 'slow-2', 'slow-3'];
const INTERVAL_MS = 300_000;

const deliver = (names: readonly string[], ...flags: string[]) =>
  sync(['app', ...names.flatMap((name) => ['--target', `${name}:${PATH}`]), '--health-timeout', '5s', ...flags]);

/** Makes the next check due after `dueInMs`, and lets it end after `endsInMs`. */
async function scheduleCheck(dueInMs: number, endsInMs: number, health: 'healthy' | 'unhealthy'): Promise<void> {
  const now = await world.engine.readClock();
  const container = world.engine.container('slow-1');
  container.lastHealthCheck = { startedAt: new Date(now + dueInMs - INTERVAL_MS).toISOString(), hasPassed: true };
  const lastHealthCheck = { startedAt: new Date(now + dueInMs).toISOString(), hasPassed: health === 'healthy' };
  const timer = setTimeout(() => Object.assign(container, { health, lastHealthCheck }), endsInMs);
  onTestFinished(() => clearTimeout(timer));
}

beforeEach(async () => {
  for (const name of NAMES) {
    const healthCheck = { test: ['CMD', 'true'], intervalMs: INTERVAL_MS } as const;
    await world.engine.startContainer(await world.engine.createContainer({ name, image: 'web:1', healthCheck }));
    await world.engine.writeFiles(name, [{ path: PATH, content: 'old', mode: 0o644, uid: 0, gid: 0 }]);
    world.engine.setHealth(name, 'healthy');
  }
});

it('without a notification, the container only has to keep running', async () => {
  expect(await deliver(['slow-1'])).toMatchObject({ exitCode: 0 });
  expect(fileOf('slow-1')).toBe('COLOR=blue\n');
});

it('with a notification, the container still needs a new check', async () => {
  expect((await deliver(['slow-1'], '--exec', 'reload')).stderr).toContain('no health check succeeded within 5');
  expect(fileOf('slow-1')).toBe('old');
});

it.each([
  ['is due within the timeout', 3000, 3100],
  ['runs before the program can have noticed the file', 500, 600],
  ['is running when the wait begins', 500, 2000],
])('a check that %s decides', async (_, dueInMs, endsInMs) => {
  await scheduleCheck(dueInMs, endsInMs, 'unhealthy');
  expect([(await deliver(['slow-1'])).exitCode, fileOf('slow-1')]).toEqual([9, 'old']);
  world.engine.setHealth('slow-1', 'healthy');
  await scheduleCheck(dueInMs, endsInMs, 'healthy');
  expect([(await deliver(['slow-1'])).exitCode, fileOf('slow-1')]).toEqual([0, 'COLOR=blue\n']);
});

it('a check that is due at the end of the timeout gets time to finish', async () => {
  await scheduleCheck(5900, 6600, 'healthy');
  expect(await deliver(['slow-1'])).toMatchObject({ exitCode: 0 });
});

it('a rollback does not wait for a distant check either, and so reaches all containers', async () => {
  const { engine } = world;
  engine.onStart = ({ id }) => void setTimeout(() => engine.setHealth(id, 'healthy'), 500);
  const writeFiles = engine.writeFiles.bind(engine);
  engine.writeFiles = async (id, files) => {
    await writeFiles(id, files);
    const isNew = files.some(({ content }) => String(content) === 'COLOR=blue\n');
    if (isNew && id === engine.container('slow-3').id) engine.exit(id, 1);
  };
  const { exitCode, stderr } = await deliver(NAMES);
  expect([exitCode, ...NAMES.map((name) => fileOf(name))], stderr).toEqual([9, 'old', 'old', 'old']);
  expect(stderr).not.toContain('does not work with its old file');
});
