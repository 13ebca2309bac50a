/**
 * The short forms: test/e2e/cluster/suggested-fixes.test.ts, and on a fake engine
 * test/unit/cluster/actions/up/convergence.test.ts.
 */
import { expect, it } from 'vitest';
import {
  listResources,
  docker,
  createZnode,
  fetchStatus,
  readFrom,
  up,
  useEnsembles,
  ensembleResources,
  type Member,
} from '../support/scenario.js';

const ensembles = useEnsembles();

it('up recreates a voter that lost its data volume only after it has started the others and they are in sync', async () => {
  const { cluster } = await ensembles.share(3);
  const { name } = cluster;
  await createZnode(cluster, '/kept', 'by-the-others');
  await docker('rm', '--force', '--volumes', `zkd-${name}-2`);
  await docker('volume', 'rm', `zkd-${name}-2-data`);
  await docker('stop', `zkd-${name}-1`, `zkd-${name}-3`);
  const repaired = await up(name);
  // The remaining transaction log is useless by itself: ZooKeeper would not start with it.
  expect(repaired.plan[3]).toContain(`its data is gone; log volume zkd-${name}-2-datalog is also recreated`);
  expect(repaired.plan.map((step) => step.split(':')[0])).toEqual([
    'start member 1',
    'start member 3',
    'wait until members 1, 3 are in sync, before member 2 is recreated without data',
    expect.stringMatching(/^create member 2 /),
    'configure member 2',
    'start member 2',
  ]);
  expect(await fetchStatus(name)).toMatchObject({ healthy: true });
  expect(await readFrom(cluster.members[1] as Member, '/kept')).toBe('by-the-others');
  expect(await listResources(name)).toEqual(ensembleResources(name, 3));
});
