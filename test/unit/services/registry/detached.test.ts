import { spawn } from 'node:child_process';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { readInternalAccess } from '../../../../src/cluster/index.js';
import { ZkdError } from '../../../../src/errors.js';
import { waitAtMost } from '../../../../src/runtime/async/wait-at-most.js';
import { processTable } from '../../../../src/runtime/process/process-table.js';
import { waitForRemoval } from '../../../../src/services/registry/detached/ensemble-removal.js';
import { loadAgentProcesses } from '../../../../src/services/registry/detached/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();

it('a process is stopped only if it has the start time of the agent', async () => {
  const child = spawn('sleep', ['600'], { stdio: 'ignore' });
  onTestFinished(() => void child.kill());
  const identity = processTable().find(Number(child.pid)) ?? expect.unreachable();
  const processes = await loadAgentProcesses();
  await processes.stop({ pid: identity.pid, startedAt: 'earlier' });
  expect(processes.isRunning(identity)).toBe(true);
  await processes.stop(identity);
  expect(processes.isRunning(identity)).toBe(false);
});

describe('the ensemble of a detached agent', () => {
  useQuickTime();

  it('counts as removed only once the engine confirms that its data is gone', async () => {
    const world = createWorld();
    await world.up();
    const { id } = await readInternalAccess(world.engine, 'zk');
    const { signal } = new AbortController();
    const removal = waitForRemoval(world.engine, { name: 'zk', id, signal, onNewId() {} }).then(() => 'removed');
    await world.down();
    expect(await waitAtMost(20_000, removal)).toBeUndefined();
    const outage = vi.spyOn(world.engine, 'listVolumes').mockRejectedValue(new ZkdError('engine-unavailable', 'Down'));
    expect(await waitAtMost(20_000, removal)).toBeUndefined();
    outage.mockRestore();
    await world.down({ volumes: true });
    await world.up();
    expect(await waitAtMost(20_000, removal)).toBe('removed');
  });
});
