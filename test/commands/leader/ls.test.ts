import { describe, expect, it } from 'vitest';
import { first, KAFKA, PATH, second, useElectionClients, world } from '../../support/fixtures/election-clients.js';
import { enqueue, withoutAges } from '../../support/worlds/lock-world.js';

useElectionClients();

describe('leader ls', () => {
  it('lists elections in every output format', async () => {
    await first.create('/controller', Buffer.from(KAFKA), { mode: 'ephemeral' });
    await enqueue(second, PATH, 'latch-', 'id-2');
    const out = async (...argv: string[]) => withoutAges((await world.run('leader:ls', argv)).stdout);
    expect(await out()).toBe(`PATH           RECIPE            LEADER               AGE  CANDIDATES  NOTE
/controller    kafka-controller  worker-1 "broker 3"  AGE  unknown
/leaders/cron  curator-latch     worker-2 "id-2"      AGE  0
`);
    expect(await out('-o', 'wide')).toContain(`${first.id}  broker 3\n`);
    expect(await out('/leaders', '-o', 'name')).toBe(`${PATH}\n`);
    expect(await out('-o', 'yaml')).toMatch(/^elections:\n/);
    expect((await world.json('leader:ls', ['/leaders'])).document).toMatchObject({
      elections: [{ path: PATH, leader: { owner: { container: { name: 'worker-2' } } }, candidates: [] }],
    });
  });
});
