import { beforeEach, describe, expect, it } from 'vitest';
import { APP_LABEL } from '../../../src/cluster/index.js';
import { acquireServiceLease, readMarks, restartMark } from '../../../src/services/registry/index.js';
import { setMark } from '../../../src/services/registry/records/marks.js';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { signalsFromNow } from '../../support/signals.js';
import { startAgent } from '../../support/worlds/registry-agent.js';
import { createReplicaWorld, type ReplicaWorld } from '../../support/worlds/replica-world.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

const ALL = ['web-1', 'web-2', 'web-3'];

let world: ReplicaWorld;
/** The containers in the order of their starts. */
let starts: string[];
let afterStart: (name: string) => void;
beforeEach(async () => {
  world = await createReplicaWorld(3);
  starts = [];
  afterStart = () => undefined;
  const { onStart } = world.engine;
  world.engine.onStart = async (container) => {
    await onStart?.(container);
    if (container.name.startsWith('web')) starts.push(container.name);
    afterStart(container.name);
  };
});

const crashAfter = (delayMs: number, victim: string) => (name: string) => {
  if (name === victim) setTimeout(() => world.engine.exit(name, 1), delayMs);
};

/** Lets a container exit for good, whatever its restart policy is. */
async function exit(name: string, code: number): Promise<void> {
  await world.engine.setRestartPolicy(name, 'no');
  world.engine.exit(name, code);
}

async function restart(flags = 'web') {
  const result = await world.run(`containers:restart ${flags} --json`);
  return { ...result, document: JSON.parse(result.stdout) as Record<string, unknown> };
}

describe('containers restart with an agent', () => {
  beforeEach(() => world.keepRegistered());

  it('takes one replica at a time out of the balancer, and ends with all in service', async () => {
    await world.succeed('lb:up web');
    const listServers = () => world.haproxy.servers(world.engine.container('zkd-lb-web'));
    const countsAtStop: number[] = [];
    world.engine.onStop = () => void countsAtStop.push(listServers().length);
    const { exitCode, document, stderr } = await restart();
    expect(exitCode, stderr).toBe(0);
    expect(document).toMatchObject({ containers: ALL.map((name) => ({ name, action: 'restarted', drained: false })) });
    expect(countsAtStop).toEqual([2, 2, 2]);
    expect(listServers()).toHaveLength(3);
    expect(await world.listUsable()).toEqual(ALL);
  });

  it('starts a crashed replica first, and skips and names a stopped one', async () => {
    await exit('web-1', 143);
    await exit('web-3', 1);
    const { document, stderr } = await restart();
    expect(starts).toEqual(['web-3', 'web-2']);
    expect(document).toMatchObject({
      containers: [{ action: 'started' }, { action: 'restarted' }],
      skipped: [{ container: 'web-1' }],
    });
    expect(stderr.match(/Skipped web-1/g)).toHaveLength(1);
    expect(await world.listUsable()).toEqual(['web-2', 'web-3']);
  });

  it('leaves a replica drained that the user has drained', async () => {
    await world.succeed('containers:drain web-2');
    const { document } = await restart();
    expect(document).toMatchObject({ containers: [{ name: 'web-2', drained: true }, {}, {}] });
    expect(await world.listUsable()).toEqual(['web-1', 'web-3']);
  });

  it.each([
    ['at once', 100, ['web-1'], []],
    ['during the restart of the next one', 1500, ['web-1', 'web-2'], ['web-1', 'web-2']],
  ])('stops with 10 if a replica crashes %s', async (_, delayMs, expectedStarts, restarted) => {
    await world.engine.setRestartPolicy('web-1', 'no');
    afterStart = crashAfter(delayMs, 'web-1');
    const { exitCode, document } = await restart();
    expect({ exitCode, starts }).toEqual({ exitCode: 10, starts: expectedStarts });
    expect(document).toMatchObject({ error: { details: { restarted, remaining: ALL.slice(expectedStarts.length) } } });
    expect(await world.listUsable()).toEqual(['web-2', 'web-3']);
  });

  it('does not start a replica that somebody stops during the command', async () => {
    afterStart = (name) => void (name === 'web-1' && world.engine.stopContainer('web-3'));
    expect(await restart()).toMatchObject({ exitCode: 0, document: { skipped: [{ container: 'web-3' }] } });
    expect(starts).toEqual(['web-1', 'web-2']);
  });

  it('puts the replica back into service after Ctrl-C', async () => {
    const deliver = signalsFromNow();
    afterStart = () => deliver('SIGINT');
    expect(await restart()).toMatchObject({ exitCode: 130 });
    await world.succeed('containers:wait web --min-instances 3');
  });

  it.each([[[]], [['/app.env']]])(
    'first releases the replica that a killed command for %j has drained',
    async (paths) => {
      const mark = restartMark(world.engine.container('web-3').id, paths);
      await setMark(await openFakeSession(world.znodes), world.engine.identity.id, mark, 'persistent');
      expect(await restart('web-1')).toMatchObject({ exitCode: 0 });
      expect(await world.listUsable()).toEqual(ALL);
    },
  );

  it('lets a rollout without changes release such a replica, but not one that the user has drained', async () => {
    const session = await openFakeSession(world.znodes);
    await world.succeed('containers:drain web-2');
    for (const name of ['web-2', 'web-3'])
      await setMark(session, world.engine.identity.id, restartMark(world.engine.container(name).id, []), 'persistent');
    const { stdout } = await world.succeed('containers:rollout web --json');
    expect(JSON.parse(stdout)).toMatchObject({ changed: true });
    expect(await world.listUsable()).toEqual(['web-1', 'web-3']);
    expect([...(await readMarks(session, world.engine.identity.id))]).toEqual([expect.stringMatching(/^drained-/)]);
  });

  it.each([
    ['a stop that took too long', false, ['web-1', 'web-3']],
    ['a lack of memory', true, ['web-2', 'web-1', 'web-3']],
  ])('takes exit code 137 for %s', async (_, oom, expected) => {
    await world.engine.setRestartPolicy('web-2', 'no');
    world.engine.exit('web-2', 137, { oom });
    await restart();
    expect(starts).toEqual(expected);
  });

  it('does not start a crashed container beside its replacement', async () => {
    await exit('web-1', 1);
    await world.start('web-1.next', { 'zkd.service': 'web', 'zkd.port': '80', [APP_LABEL.replaces]: 'web-1' });
    starts = [];
    expect(await restart()).toMatchObject({ exitCode: 0, document: { skipped: [{ container: 'web-1' }] } });
    expect(starts).toEqual(['web-1.next', 'web-2', 'web-3']);
  });

  describe('after a killed rollout has drained two of three replicas', () => {
    beforeEach(async () => {
      const session = await openFakeSession(world.znodes);
      for (const name of ['web-1', 'web-2'])
        await setMark(session, world.engine.identity.id, `replaced-${world.engine.container(name).id}`, 'persistent');
      await expect.poll(world.listUsable).toEqual(['web-3']);
      await world.succeed('config:set app/color blue');
    });

    it.each(['containers:restart web', 'config:sync app --service web --path /app.env --restart'])(
      '%s refuses to drain the third, and works after the suggested rollout',
      async (line) => {
        const { exitCode, stderr } = await world.run(line);
        expect({ exitCode, starts }).toEqual({ exitCode: 12, starts: [] });
        expect(stderr).toContain('zkd containers rollout web');
        await world.succeed('containers:rollout web');
        await world.succeed(line);
      },
    );
  });

  it('ends the drain of a killed run for a replica that has been stopped since', async () => {
    const mark = restartMark(world.engine.container('web-3').id, []);
    await setMark(await openFakeSession(world.znodes), world.engine.identity.id, mark, 'persistent');
    await exit('web-3', 0);
    await restart();
    await world.engine.startContainer('web-3');
    await world.succeed('containers:wait web --min-instances 3');
  });

  it('does not restart a container of another root, which it could not drain', async () => {
    expect(await restart('web-1 --root /other')).toMatchObject({ exitCode: 3 });
    expect(starts).toEqual([]);
  });

  it.each(['restart', 'start'])('lets %s wait for a running rollout that is replacing the replica', async (verb) => {
    const session = await openFakeSession(world.znodes);
    const engineId = world.engine.identity.id;
    const lease = { engineId, service: 'web', work: 'rollout' } as const;
    await acquireServiceLease(session, lease, new AbortController().signal, () => undefined);
    await setMark(session, engineId, `replaced-${world.engine.container('web-2').id}`, 'ephemeral');
    await exit('web-2', 1);
    const running = world.run(`containers:${verb} web-2`);
    await new Promise((resolve) => setTimeout(resolve, 5000));
    await session.close();
    const { exitCode, stderr } = await running;
    expect({ exitCode, starts }, stderr).toEqual({ exitCode: 0, starts: ['web-2'] });
    expect(stderr).not.toContain('Skipped');
  });

  it.each(['rollout', 'delivery'] as const)("waits while a %s has the service's lease", async (work) => {
    const session = await openFakeSession(world.znodes);
    const lease = { engineId: world.engine.identity.id, service: 'web', work };
    await acquireServiceLease(session, lease, new AbortController().signal, () => undefined);
    const restarting = restart('web-2');
    await new Promise((resolve) => setTimeout(resolve, 5000));
    expect(starts).toEqual([]);
    await session.close();
    expect(await restarting).toMatchObject({ exitCode: 0, document: { service: 'web' } });
    expect(starts).toEqual(['web-2']);
  });
});

it.each(['restart', 'start'])('%s waits for no record that the automatic agent will not write', async (verb) => {
  const { engine } = world;
  await engine.createNetwork({ name: 'other', labels: {} });
  const labels = { 'zkd.service': 'smtp', 'zkd.port': '25' };
  await engine.startContainer(await engine.createContainer({ name: 'mail', image: 'web:1', network: 'other', labels }));
  startAgent(world, { cluster: 'zk', isAutomatic: true });
  await world.succeed('containers:wait web --min-instances 3');
  if (verb === 'start') await engine.stopContainer('mail');
  const { exitCode, stderr } = await world.run(`containers:${verb} mail --timeout 3s --no-agent`);
  expect(exitCode, stderr).toBe(0);
  expect(stderr).toContain('mail is not registered');
});

describe('containers restart', () => {
  it('waits only for health without an agent, and says so', async () => {
    const { exitCode, stderr } = await restart();
    expect({ exitCode, starts }).toEqual({ exitCode: 0, starts: ALL });
    expect(stderr).toContain('No agent is running');
  });

  it('waits for an agent behind a balancer, and then refuses', async () => {
    await world.succeed('lb:up web');
    const { exitCode, stderr } = await restart('web --timeout 3s');
    expect({ exitCode, starts }).toEqual({ exitCode: 12, starts: [] });
    expect(stderr).toContain('zkd containers agent --explicit --detach');
    const restarting = restart();
    setTimeout(() => startAgent(world, { cluster: 'zk' }), 5000);
    expect(await restarting).toMatchObject({ exitCode: 0 });
    expect(await world.listUsable()).toEqual(ALL);
  });

  it.each(['containers:restart web', 'containers:rollout web', 'config:sync app --service web --path /app.env'])(
    '%s stops waiting for its turn if ZooKeeper stays unavailable',
    async (line) => {
      await world.succeed('config:set app/color blue');
      const lease = { engineId: world.engine.identity.id, service: 'web', work: 'rollout' } as const;
      await acquireServiceLease(
        await openFakeSession(world.znodes),
        lease,
        new AbortController().signal,
        () => undefined,
      );
      const { exitCode, stderr } = await world.run(`${line} --timeout 5s`, {
        onSession: (session) => void setTimeout(() => world.znodes.disconnect(session), 20_000),
      });
      expect([exitCode, stderr]).toEqual([6, expect.stringContaining('has stopped waiting for the other command')]);
    },
  );

  it("takes docker's -t for the time to stop", async () => {
    await world.succeed('containers:restart -t 2 web-1');
    const restarts = world.engine.calls.filter(({ method }) => method === 'restartContainer');
    expect(restarts).toMatchObject([{ args: [expect.anything(), { timeoutMs: 2000 }] }]);
  });

  it('shows the order in a dry run', async () => {
    await exit('web-2', 1);
    const { stdout } = await world.succeed('containers:restart web --dry-run');
    expect(stdout).toMatch(/^start web-2\nrestart web-1\nrestart web-3\n/);
    expect(starts).toEqual([]);
  });

  it('exits with 4 if all replicas were stopped', async () => {
    for (const name of ALL) await exit(name, 0);
    const { exitCode, stderr } = await restart();
    expect(exitCode).toBe(4);
    expect(stderr).toContain('zkd containers start web');
  });

  it('does not restart a container that has no service, such as a member', async () => {
    const firstCall = world.engine.calls.length;
    expect(await restart('zkd-zk-1')).toMatchObject({ exitCode: 3 });
    expect(world.engine.calls.slice(firstCall).map(({ method }) => method)).not.toContain('restartContainer');
  });
});
