import { describe, expect, it } from 'vitest';
import { DECLARED, first, PATH, second, useElectionClients, world } from '../../support/fixtures/election-clients.js';
import { enqueue } from '../../support/worlds/lock-world.js';

useElectionClients();

describe('leader resign', () => {
  it('asks a zkd leader to resign, and waits until another candidate leads', async () => {
    const leading = await enqueue(first, PATH, 'latch-', DECLARED);
    await enqueue(second, PATH, 'latch-', DECLARED);
    world.znodes.onRequest = ({ method, path }) => {
      if (method === 'watchNode' && path === leading) setImmediate(() => world.znodes.remove(leading));
    };
    const { exitCode, document } = await world.json('leader:resign', [PATH]);
    expect([exitCode, document]).toMatchObject([
      0,
      { path: PATH, resigned: { session: first.id }, leader: { session: second.id } },
    ]);
    expect((await world.json('leader:resign', [PATH, '--wait', '20ms'])).document).toMatchObject({
      error: { code: 'timeout', exitCode: 7 },
    });
    expect(world.znodes.text(String((await second.children(PATH)).children.map((name) => `${PATH}/${name}`)))).toBe(
      '__REVOKE__',
    );
    // A leader that has already been asked can be asked again.
    expect((await world.run('leader:resign', [PATH], { env: { ZKD_LEADER_WAIT: '20ms' } })).exitCode).toBe(7);
  });

  it('only names the leader in a dry run', async () => {
    const leading = await enqueue(first, PATH, 'latch-', DECLARED);
    const { exitCode, document } = await world.json('leader:resign', [PATH], { env: { ZKD_DRY_RUN: 'true' } });
    expect([exitCode, document]).toMatchObject([0, { resigned: { session: first.id }, dryRun: true }]);
    expect(world.znodes.text(leading)).toBe(DECLARED);
  });

  it('succeeds if the path disappears with its last candidate', async () => {
    const leading = await enqueue(first, PATH, 'latch-', DECLARED);
    world.znodes.onRequest = ({ method, path }) => {
      if (method === 'watchNode' && path === leading) setImmediate(() => world.znodes.remove(PATH));
    };
    expect(await world.json('leader:resign', [PATH])).toMatchObject({ exitCode: 0, document: { leader: null } });
  });

  it('fails if the leader is another program, or if there is no leader', async () => {
    const node = await enqueue(first, PATH, 'latch-', 'id-1');
    const { exitCode, document } = await world.json('leader:resign', [PATH]);
    expect([exitCode, document]).toMatchObject([
      12,
      {
        error: {
          message: `The leader of "${PATH}" cannot be asked to resign: worker-1 "id-1" was not started with "zkd leader run"`,
          details: { path: PATH, node, session: first.id },
        },
      },
    ]);
    expect(world.znodes.text(node)).toBe('id-1');
    world.znodes.put('/locks/deploy');
    const lock = await enqueue(first, '/locks/deploy', 'lock-', DECLARED);
    expect((await world.run('leader:resign', ['/locks/deploy'])).exitCode).toBe(12);
    expect(world.znodes.text(lock)).toBe(DECLARED);
    expect(await world.run('leader:resign', ['/leaders/none'])).toMatchObject({
      exitCode: 3,
      stderr: `Error: "/leaders/none" has no leader\nTry:   zkd leader inspect /leaders/none --connect ${world.connect}\n`,
    });
  });
});
