/** Removes by hand what a prune would remove. More cases: test/unit/cluster/actions/up/pruned.test.ts. */
import { expect, it } from 'vitest';
import { listResources, docker, succeed, up, useEnsembles } from '../support/scenario.js';

const ensembles = useEnsembles();

it('an ensemble keeps a changed setting if only its data volumes are left', async () => {
  const name = ensembles.name();
  const container = `zkd-${name}-1`;
  await up(name, '--size', '1', '--heap', '64m', '--client-port', 'auto');
  await succeed(['cluster', 'up', name, '--set', 'snapCount=5000', '--yes']);
  const before = await listResources(name);
  await docker('rm', '--force', container);
  await docker('volume', 'rm', `zkd-${name}-settings-2`, `${container}-conf`);

  await succeed(['cluster', 'up', name]);
  expect(await docker('exec', container, 'cat', '/conf/zoo.cfg')).toContain('snapCount=5000');
  expect(await listResources(name)).toEqual(before);
});
