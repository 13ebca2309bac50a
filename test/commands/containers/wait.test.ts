import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { stepByStep } from '../../support/run-command.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createReplicaWorld, type ReplicaWorld } from '../../support/worlds/replica-world.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

let world: ReplicaWorld;
beforeEach(async () => {
  world = await createReplicaWorld();
});

const registerElsewhere = (id: string): void =>
  world.znodes.put(`/docker/web/${id}`, {
    data: JSON.stringify({
      name: 'web',
      id,
      address: '10.9.9.9',
      port: 80,
      serviceType: 'DYNAMIC',
      registrationTimeUTC: 1,
    }),
  });

describe('containers wait', () => {
  it('waits for enough instances on any engine, and writes nothing', async () => {
    registerElsewhere('a');
    const firstRequest = world.znodes.requests.length;
    const steps = stepByStep(() => registerElsewhere('b'));
    const { stdout } = await world.succeed('containers:wait web --min-instances 2 --json', steps);
    expect(JSON.parse(stdout)).toMatchObject({ instances: [{ id: 'a' }, { id: 'b' }] });
    const methods = world.znodes.requests.slice(firstRequest).map(({ method }) => method);
    expect(methods.filter((method) => /^(create|set|delete|transact)/.test(method))).toEqual([]);
  });

  it('exits with 7 after 60 s, and suggests an agent', async () => {
    const startedAt = performance.now();
    const { exitCode, stderr } = await world.run('containers:wait web');
    expect(exitCode).toBe(7);
    expect((performance.now() - startedAt) / 1000).toBeCloseTo(60, -1);
    expect(stderr).toContain('zkd cluster start zk');
  });

  it('waits for one container by its name', async () => {
    await world.succeed('containers:agent --explicit --once');
    await world.succeed('containers:drain web-1');
    const drained = await world.run('containers:wait web-1 --timeout 1s');
    expect(drained.exitCode).toBe(7);
    expect(drained.stderr).not.toContain('is not registered');
    const { stdout } = await world.succeed('containers:wait web-2 --json');
    expect(JSON.parse(stdout)).toMatchObject({ instances: [{ service: 'web' }] });
  });
});
