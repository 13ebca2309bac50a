import { expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { createWorld, type World } from '../../../support/worlds/ensemble-world.js';
import { useQuickTime } from '../../../support/run/quick-time.js';

useFakeHostPorts();
useQuickTime();

/** Returns an ensemble whose leader, member 3, was stopped. The election of the others takes `electionMs`. */
async function electingWorld(electionMs: number): Promise<World> {
  const world = createWorld();
  await world.up();
  await world.stop({ members: [3] });
  for (const member of ['zkd-zk-1', 'zkd-zk-2']) {
    world.zooKeeper.setMisbehaviour(member, { probeFailure: 'not-serving' });
    setTimeout(() => world.zooKeeper.setMisbehaviour(member, undefined), electionMs);
  }
  return world;
}

it('a member is not stopped during an election that keeps the quorum', async () => {
  const world = await electingWorld(3000);
  await expect(world.stop({ members: [1] })).rejects.toMatchObject({ code: 'refused', details: { serving: [1, 2] } });
  expect(world.engine.container('zkd-zk-1').state).toBe('running');
});

it('a member is not restarted during an election that keeps the quorum', async () => {
  const world = await electingWorld(3000);
  await expect(world.restart({ members: [1] })).rejects.toMatchObject({ code: 'refused' });
});

it('a member can be stopped if an election does not end, because there is no quorum to lose', async () => {
  const world = await electingWorld(60_000);
  const startedAt = performance.now();
  await world.stop({ members: [1] });
  expect(performance.now() - startedAt).toBeGreaterThanOrEqual(10_000);
  expect(world.engine.container('zkd-zk-1').state).toBe('exited');
});
