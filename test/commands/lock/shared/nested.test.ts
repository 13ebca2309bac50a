/** Commands that run under `lock run`, and wait for a lock themselves. */
import { beforeEach, describe, expect, it } from 'vitest';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createLockWorld, enqueue, type LockWorld } from '../../../support/worlds/lock-world.js';

useFakeHostPorts();
useQuickTime({ maxJumpMs: 100 });

const PATH = '/locks/job';
const NOTE = `"${PATH}" is held by the zkd command that started this one`;

let world: LockWorld;
beforeEach(async () => {
  world = await createLockWorld();
});

describe.each([
  ['lock:run --wait 3s -- true', PATH, 'lock-'],
  ['lock:run --wait 3s --permits 1 -- true', `${PATH}/leases`, 'lease-'],
  ['lock:run --wait 3s --mode write -- true', PATH, '__READ__'],
  ['lock:wait --timeout 3s', PATH, 'lock-'],
])('%s', (line, queue, marker) => {
  const [id = '', ...argv] = line.split(' ');

  it.each([
    ['says that its parent holds the lock', true],
    ['does not take another holder of the same path for its parent', false],
  ])('%s', async (_, isParent) => {
    world.znodes.put(queue);
    const node = await enqueue(await world.client('worker-1'), queue, marker);
    const env = { ZKD_LOCK_PATH: PATH, ZKD_LOCK_NODE: isParent ? node : `${queue}/_c_other-${marker}0000000000` };
    const { exitCode, stderr } = await world.run(id, [PATH, ...argv], { env });
    expect(exitCode).toBe(7);
    expect(stderr.includes(NOTE)).toBe(isParent);
  });
});
