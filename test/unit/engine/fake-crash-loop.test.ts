/** A crash loop of the fake engine must not slow down the fake clock of other tests. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, vi } from 'vitest';
import { useFakeHostPorts } from '../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../support/run/quick-time.js';
import { createWorld } from '../../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

it('restarts a container that keeps crashing once a minute', async () => {
  const world = createWorld();
  await world.up({});
  const starts: number[] = [];
  world.engine.onStart = ({ id }) => {
    starts.push(Date.now());
    world.engine.exit(id, 1);
  };
  world.engine.exit('zkd-zk-1', 1);
  while (starts.length < 40) await vi.advanceTimersToNextTimerAsync();
  expect(Number(starts[39]) - Number(starts[38])).toBe(60_000);
});

it('ends that loop with its test', async () => {
  await sleep(120_000);
  expect(vi.getTimerCount()).toBe(0);
});
