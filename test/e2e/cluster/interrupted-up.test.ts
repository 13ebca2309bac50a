/**
 * SIGINT and SIGTERM during `up`: new resources are removed, and existing ones are kept.
 * test/unit/cluster/actions/up/up-failures.test.ts interrupts every engine call on a fake engine.
 */
import { describe, expect, it } from 'vitest';
import { openCountingEngine } from '../../support/machines/counting-engine.js';
import { isSoak, itInSoak } from '../../support/run/long-forms.js';
import {
  listResources,
  docker,
  expectHumanFailure,
  expectJsonFailure,
  expectNothingLeft,
  IMAGE,
  fetchStatus,
  up,
  useEnsembles,
} from '../../support/scenario.js';
import { resultOf, startZkd, type ZkdResult } from '../../support/zkd.js';

const ensembles = useEnsembles();
const ARGS = ['--client-port', 'auto', '--image', IMAGE, '--timeout', '120s'] as const;

/** Sends a signal after the engine has completed the `nth` matching call, before zkd receives the response. */
async function interruptUp(
  name: string,
  signal: NodeJS.Signals,
  call: RegExp,
  nth: number,
  ...extra: string[]
): Promise<ZkdResult> {
  const engine = await openCountingEngine();
  try {
    const child = startZkd(['cluster', 'up', name, ...ARGS, ...extra], { env: { DOCKER_HOST: engine.url } });
    let seen = 0;
    engine.onResponse = ({ what }) => {
      if (call.test(what) && (seen += 1) === nth) child.kill(signal);
    };
    const result = resultOf(await child);
    expect(seen, `the point was not reached\n${result.stderr}`).toBeGreaterThanOrEqual(nth);
    return result;
  } finally {
    await engine.close();
  }
}

const CREATE = /^POST \/containers\/create$/;

describe('up that is interrupted', () => {
  it('by SIGINT when the last container was created: exit 130, nothing is left', async () => {
    const name = ensembles.name();
    expectHumanFailure(await interruptUp(name, 'SIGINT', CREATE, 3), {
      exitCode: 130,
      messageParts: ['Interrupted by SIGINT', 'Everything that was created has been removed'],
    });
    await expectNothingLeft(name);
  });

  it('by SIGTERM while it waits for the quorum: exit 143, nothing is left, one JSON document', async () => {
    const name = ensembles.name();
    const child = startZkd(['cluster', 'up', name, ...ARGS, '--size', isSoak ? '3' : '1', '--json']);
    child.stderr.on('data', (chunk: Buffer) => {
      if (chunk.toString().includes('Waiting until the ensemble is ready ...')) child.kill('SIGTERM');
    });
    const failure = expectJsonFailure(resultOf(await child), {
      exitCode: 143,
      code: 'terminated',
      messageParts: ['Terminated by SIGTERM'],
    });
    expect(failure.details).toMatchObject({ left: [] });
    await expectNothingLeft(name);
  });

  it('twice exits immediately, and the next up resumes the creation', async () => {
    const name = ensembles.name();
    const engine = await openCountingEngine();
    try {
      const child = startZkd(['cluster', 'up', name, ...ARGS, '--size', '1'], { env: { DOCKER_HOST: engine.url } });
      let reached: () => void = () => undefined;
      const isStuck = new Promise<void>((resolve) => (reached = resolve));
      engine.onResponse = async ({ what }) => {
        if (!CREATE.test(what)) return;
        reached();
        // The engine stops responding, so the cleanup cannot start.
        await child;
      };
      await isStuck;
      child.kill('SIGINT');
      // After a pause, zkd is handling the first signal. The second one must not wait for the engine.
      const second = setInterval(() => child.kill('SIGINT'), 200);
      const { exitCode } = resultOf(await child);
      clearInterval(second);
      expect(exitCode).toBe(130);
    } finally {
      await engine.close();
    }
    expect((await listResources(name)).containers.length).toBeGreaterThan(0);
    await up(name, ...ARGS, '--size', '1');
    expect(await fetchStatus(name)).toMatchObject({ healthy: true });
  });

  itInSoak('during a repair keeps the existing members and data', async () => {
    const { name } = (await ensembles.share(3)).cluster;
    await docker('rm', '--force', '--volumes', `zkd-${name}-2`);
    const before = await listResources(name);
    const result = await interruptUp(name, 'SIGINT', CREATE, 1);
    expectHumanFailure(result, { exitCode: 130, messageParts: ['Interrupted by SIGINT'] });
    expect(await listResources(name)).toEqual(before);
    expect(before.volumes).toHaveLength(9);
    expect((await fetchStatus(name)).causes).toEqual([{ member: 2, cause: 'its container is gone' }]);
  });
});
