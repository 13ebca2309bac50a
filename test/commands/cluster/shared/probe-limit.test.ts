/** An explicit `--timeout` lets probes wait for busy members, and a dead member does not hold up a wait. */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { withRaisedLimit } from '../../../../src/cli/probe-limit.js';
import { ZkdError } from '../../../../src/errors.js';
import type { FourLetterProbe, ServerProbe } from '../../../../src/zookeeper/index.js';
import { useFakeHostPorts } from '../../../fakes/fake-host-ports.js';
import { runCommand } from '../../../support/run-command.js';
import { useQuickTime } from '../../../support/run/quick-time.js';
import { createWorld } from '../../../support/worlds/ensemble-world.js';

useFakeHostPorts();
useQuickTime();

const ADDRESS = { host: '127.0.0.1', port: 2181 };

/** Responds to each four-letter word after the delay that is set when it is sent. */
function delayed(serverProbe: ServerProbe, delayMs: () => number): ServerProbe {
  const sendWord: FourLetterProbe = async (address, word, options) => {
    const neededMs = delayMs();
    await sleep(Math.min(neededMs, options.timeoutMs), undefined, { signal: options.signal });
    if (neededMs <= options.timeoutMs) return serverProbe(address, word, options);
    throw new ZkdError('zookeeper-unavailable', 'no answer', { details: { reason: 'silent' } });
  };
  return Object.assign(sendWord, { roundTrip: serverProbe.roundTrip });
}

async function createEnsemble() {
  const world = createWorld();
  await world.up({ name: 'zk', explicitSettings: { size: 1, clientPort: ADDRESS.port } });
  return world;
}

describe('a member that needs 6 s to respond', () => {
  async function run(line: string) {
    const world = await createEnsemble();
    const [verb, ...argv] = line.split(' ');
    return runCommand(`cluster:${verb}`, argv, world, { queryServer: delayed(world.zooKeeper.probe, () => 6000) });
  }

  it('is reported with a timeout by status, which names the flag', async () => {
    const { exitCode, stdout, stderr } = await run('status');
    expect([exitCode, stdout]).toEqual([10, expect.stringContaining('(timeout)')]);
    expect(stdout).toContain('leader unknown');
    expect(stderr).toContain('--timeout 20s');
  });

  it('is not reported as a lost quorum by backup', async () => {
    const { exitCode, stderr } = await run('backup --dry-run');
    expect([exitCode, stderr]).toEqual([6, expect.stringContaining('did not respond in time')]);
  });

  it.each(['status --timeout 10s', 'wait --timeout 1m', 'up --timeout 1m'])('is healthy for %s', async (line) => {
    expect(await run(line)).toMatchObject({ exitCode: 0 });
  });

  it('is not waited for because of the default of --timeout', async () => {
    expect(await run('wait')).toMatchObject({ exitCode: 7 });
  });
});

describe('a probe with a limit of five minutes', () => {
  /** Returns a function that measures a probe on the simulated clock, in seconds. */
  async function createProbe(delayMs: () => number): Promise<(timeoutMs?: number) => Promise<number>> {
    const serverProbe = withRaisedLimit(delayed((await createEnsemble()).zooKeeper.probe, delayMs), 300_000);
    return async (timeoutMs = 2000) => {
      const startedAt = performance.now();
      await serverProbe(ADDRESS, 'srvr', { timeoutMs }).catch(() => undefined);
      return Math.round((performance.now() - startedAt) / 1000);
    };
  }

  it('waits long for a frozen member only once a minute', async () => {
    const probe = await createProbe(() => Infinity);
    expect([await probe(), await probe(), await probe()]).toEqual([20, 2, 2]);
    await sleep(60_000);
    expect(await probe()).toBe(20);
  });

  it('notices that a member is back, although its first connection never responds', async () => {
    const delays = [Infinity, Infinity];
    expect(await (await createProbe(() => delays.shift() ?? 0))()).toBe(4);
  });

  it('keeps a short limit', async () => {
    expect(await (await createProbe(() => Infinity))(1000)).toBe(1);
  });
});
