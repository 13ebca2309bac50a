import { expect, it } from 'vitest';
import { parentPath } from '../../../src/zookeeper/index.js';
import { openFakeSession } from '../../fakes/fake-session.js';
import { createLockWorld } from '../../support/worlds/lock-world.js';

it('lists each election of a known system once, under any root, and skips nodes that only have a similar name', async () => {
  const world = await createLockWorld();
  const one = await openFakeSession(world.znodes);
  const two = await openFakeSession(world.znodes);
  const shard = '/solr/collections/c';
  for (const [session, path, data] of [
    [one, '/db/shop/leader', 'pg1'],
    [one, '/db/shop/initialize', '7'],
    [two, '/db/shop/members/pg2', '{"role":"replica"}'],
    [one, '/other/leader', 'text'],
    [one, '/other/master', 'text'],
    [one, '/solr/overseer_elect/leader', '{"id":"a"}'],
    [one, '/solr/overseer_elect/election/1-a-n_0000000000', ''],
    [one, `${shard}/leaders/s/leader`, '{"core":"first"}'],
    [one, `${shard}/leader_elect/s/election/1-first-n_0000000000`, ''],
    [one, `${shard}/leader_elect/s/election/1-second-n_0000000001`, ''],
  ] as const) {
    world.znodes.put(parentPath(path) ?? '/', { data: '' });
    await session.create(path, Buffer.from(data), { mode: 'ephemeral' });
  }
  expect(JSON.parse((await world.run('leader:ls', ['--json'])).stdout)).toMatchObject({
    elections: [
      { path: '/db/shop/leader', recipe: 'patroni', candidates: [{ data: 'pg2' }] },
      { path: `${shard}/leaders/s/leader`, candidates: [{ data: 'second' }] },
      { path: '/solr/overseer_elect/leader', candidates: [] },
    ],
  });
});
