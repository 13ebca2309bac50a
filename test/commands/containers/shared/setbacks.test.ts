/** A rollout, a restart and a delivery against the same faults of a replica that they have already updated. */
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createReplicaWorld, type ReplicaWorld } from '../../../support/worlds/replica-world.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

const ALL = ['web-1', 'web-2', 'web-3', 'web-4'];
const SYNC = 'config:sync app --service web --path /app.env';
const COMMANDS = {
  rollout: 'containers:rollout web --env VERSION=2',
  restart: 'containers:restart web',
  'sync --restart': `${SYNC} --restart`,
  sync: SYNC,
};

let world: ReplicaWorld;
/** The names of the containers whose health check fails. */
let failing: Set<string>;
/** Runs at the start of each health check, so that no check passes before a test has looked at the replica's file. */
let onHealthCheck: (name: string) => unknown;
/** The replicas in the order in which the command has first changed them. */
let turns: Set<string>;
let onSecondTurn: () => unknown;

const fileOf = (name: string) => world.engine.container(name).files.get('/app.env')?.content?.toString();
const serverOf = (name: string) => `${[...world.engine.container(name).networks.values()][0]?.address}:80`;

function runHealthChecks(): void {
  const running = [...ALL, ...ALL.map((name) => `${name}.next`)];
  const timer = setInterval(() => {
    for (const name of running) {
      try {
        if (world.engine.container(name).state !== 'running') continue;
        onHealthCheck(name);
        world.engine.setHealth(name, failing.has(name) ? 'unhealthy' : 'healthy');
      } catch {
        // The container does not exist now.
      }
    }
  }, 500);
  onTestFinished(() => clearInterval(timer));
}

function recordTurns(): void {
  const { engine } = world;
  const record = async (id: string) => {
    const name = engine.container(id).name.replace('.next', '');
    if (!ALL.includes(name) || turns.has(name)) return;
    turns.add(name);
    if (turns.size === 2) await onSecondTurn();
  };
  const { onStart } = engine;
  engine.onStart = async (container) => {
    await onStart?.(container);
    await record(container.id);
  };
  const writeFiles = engine.writeFiles.bind(engine);
  engine.writeFiles = async (id, files) => {
    await writeFiles(id, files);
    if (files.some(({ content }) => String(content) === 'COLOR=red\n')) await record(id);
  };
}

beforeEach(async () => {
  failing = new Set();
  onHealthCheck = () => undefined;
  turns = new Set();
  world = await createReplicaWorld(4, ['--health-cmd', 'true', '--restart', 'unless-stopped']);
  runHealthChecks();
  await world.keepRegistered();
  await world.succeed('lb:up web --check-path /');
  await world.succeed('config:set app/color blue');
  await world.succeed(SYNC);
  await world.succeed('config:set app/color red');
  recordTurns();
});

async function exitForGood(code: number, name = 'web-1'): Promise<void> {
  await world.engine.setRestartPolicy(name, 'no');
  world.engine.exit(name, code);
}

function failHealthCheck(name: string): void {
  failing.add(name);
  world.engine.setHealth(name, 'unhealthy');
}

/** Each fault of web-1, with the exit codes of a rollout or a restart, and of a delivery. */
const FAULTS: [fault: string, disturb: () => unknown, update: number, delivery: number][] = [
  ['exits with 1', () => exitForGood(1), 10, 9],
  ['exits with 1, and comes back', () => world.engine.exit('web-1', 1), 10, 9],
  ['exits with 0', () => exitForGood(0), 10, 9],
  ['exits with 0, and comes back', () => world.engine.exit('web-1', 0), 10, 0],
  ['becomes unhealthy', () => failHealthCheck('web-1'), 10, 9],
  ["fails its balancer's check", () => world.haproxy.down.add(serverOf('web-1')), 10, 9],
  ['is stopped', () => world.engine.stopContainer('web-1'), 10, 0],
];

describe.each(Object.entries(COMMANDS))('%s', (name, line) => {
  it.each(FAULTS)('if the first replica %s during the turn of the second', async (_, disturb, update, delivery) => {
    const expected = name.startsWith('sync') ? delivery : update;
    onSecondTurn = disturb;
    const { exitCode, stderr } = await world.run(line);
    expect({ exitCode, turns: [...turns] }, stderr).toEqual({
      exitCode: expected,
      turns: expected === 0 ? ALL : ['web-1', 'web-2'],
    });
    if (expected !== 0) expect(stderr).toContain('web-1');
  });
});

describe.each([`${SYNC} --restart`, `${SYNC} --exec reload`, SYNC])('%s', (line) => {
  it.each([
    ['an earlier replica', 'web-1'],
    ['the replica whose turn it is', 'web-2'],
  ])('gives every replica its old file back if %s crashes', async (_, victim) => {
    onSecondTurn = () => setTimeout(() => void exitForGood(1, victim), 200);
    const { exitCode, stderr } = await world.run(line);
    expect([...turns]).toEqual(['web-1', 'web-2']);
    expect([exitCode, ...ALL.map(fileOf)], stderr).toEqual([9, ...ALL.map(() => 'COLOR=blue\n')]);
    await world.succeed('containers:wait web --min-instances 4 --timeout 5s');
    await world.succeed('config:set app/color blue');
    await world.succeed('config:status');
  });
});

it("a delivery does not blame its file for a replica that failed its balancer's check before", async () => {
  world.haproxy.down.add(serverOf('web-1'));
  onSecondTurn = () => undefined;
  await world.succeed(SYNC);
  expect(fileOf('web-1')).toBe('COLOR=red\n');
});

it('a delivery restarts no other replica if the failed one does not recover with its old file', async () => {
  onSecondTurn = () => failing.add('web-2');
  const { exitCode, stderr } = await world.run(`${SYNC} --restart --health-timeout 3s`);
  expect([exitCode, fileOf('web-1'), fileOf('web-2')]).toEqual([9, 'COLOR=red\n', 'COLOR=blue\n']);
  expect(stderr).toContain('web-1 keeps the new file, because web-2 has not recovered');
});

it.each([SYNC, `${SYNC} --exec reload`])(
  'repeating "%s" spares the others while the replica that has rejected the file is unhealthy',
  async (line) => {
    onSecondTurn = () => undefined;
    onHealthCheck = (name) => fileOf(name) === 'COLOR=red\n' && failing.add(name);
    const run = async () => (await world.run(`${line} --health-timeout 3s`)).exitCode;
    expect([await run(), await run(), await run()]).toEqual([9, 9, 9]);
    expect([...failing]).toEqual(['web-1']);
    expect(ALL.map(fileOf)).toEqual(ALL.map(() => 'COLOR=blue\n'));
    onHealthCheck = () => undefined;
    failing.clear();
    expect(await run()).toBe(0);
  },
);

it('a file that was rejected before is delivered if its unhealthy replica now recovers with it', async () => {
  onSecondTurn = () => undefined;
  let goodContent = 'COLOR=blue\n';
  const check = (name: string) => (fileOf(name) === goodContent ? failing.delete(name) : failHealthCheck(name));
  onHealthCheck = check;
  expect((await world.run(SYNC)).exitCode).toBe(9);
  goodContent = 'COLOR=red\n';
  ALL.forEach(check);
  await world.succeed(SYNC);
  expect(ALL.map(fileOf)).toEqual(ALL.map(() => goodContent));
});

it('a replica that was already failing gets a file without a notification unchecked, and the status says so', async () => {
  failHealthCheck('web-3');
  onSecondTurn = () => undefined;
  await world.succeed(SYNC);
  expect(fileOf('web-3')).toBe('COLOR=red\n');
  expect((await world.succeed('config:status')).stdout).toMatch(/web-3 .* it has the file, but it is unhealthy/);
});
