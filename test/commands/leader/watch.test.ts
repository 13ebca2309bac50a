import { describe, expect, it } from 'vitest';
import { first, PATH, second, useElectionClients, world } from '../../support/fixtures/election-clients.js';
import { enqueue } from '../../support/worlds/lock-world.js';
import { stepByStep } from '../../support/run-command.js';
import { signalsFromNow } from '../../support/signals.js';

useElectionClients();

describe('leader watch', () => {
  it('reports each change of the leader', async () => {
    const signal = signalsFromNow();
    await enqueue(first, PATH, 'latch-');
    await enqueue(second, PATH, 'latch-');
    const steps = stepByStep(
      () => world.znodes.expire(first),
      () => undefined,
      () => signal('SIGTERM'),
    );
    const { stdout, exitCode } = await world.run('leader:watch', [PATH], steps);
    expect(exitCode).toBe(143);
    expect(stdout.replaceAll(/^\S+Z /gm, '')).toBe(
      `led by         worker-1  leader, ${first.id}\nnot led by     worker-1  leader, ${first.id}\nled by         worker-2  leader, ${second.id}\n`,
    );
  });
});
