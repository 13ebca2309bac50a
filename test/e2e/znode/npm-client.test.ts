// @module-tag npm-client
import { expect, it } from 'vitest';
import { expectEverydayWork } from '../../support/scenarios/any-server.js';
import { expectImportBelowReadOnlyParent } from '../../support/scenarios/used-parents.js';
import { useEnsembles } from '../../support/scenario.js';
import { startZkd } from '../../support/zkd.js';

const ensembles = useEnsembles();

it('everyday commands work with the client of the npm package', async () => {
  const env = { ZKD_CONNECT: (await ensembles.share()).cluster.connect, ZKD_CLIENT: 'zookeeper' };
  const { stderr } = await startZkd(['znode', 'ls', '/'], { env: { ...env, NODE_DEBUG: 'module' } });
  expect(/zookeeper\S*\.node/.test(stderr), 'its addon is loaded').toBe(true);
  await expectEverydayWork({ env });
});

it('an import below read-only parents also works with the client of the npm package', { tags: ['kazoo'] }, async () => {
  const { cluster } = await ensembles.share();
  await expectImportBelowReadOnlyParent(cluster.connect, { ZKD_CLIENT: 'zookeeper' });
});
