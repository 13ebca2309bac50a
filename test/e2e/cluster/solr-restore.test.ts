/** The short form of test/soak/solr-restore.test.ts. */
// @module-tag solr
// @module-tag script
import { expect, it } from 'vitest';
import { useEnsembles } from '../../support/scenario.js';
import { SolrSite } from '../../support/scenarios/solr/solr-site.js';

const ensembles = useEnsembles();

it('the steps for Solr keep a later collection and a moved replica after a restore', { timeout: 600_000 }, async () => {
  const site = await SolrSite.create(ensembles, { chroot: '/solr' });
  const { cloud, ledger } = site;
  await cloud.start();
  await cloud.createCollection('shop', { configset: 'shop', shards: 1, replicas: 1 });
  await ledger.add('shop', 20);
  await site.backUp();

  const [replica = expect.unreachable()] = await cloud.listReplicas('shop');
  await cloud.moveReplica(replica, cloud.nodes.find((node) => node !== replica.node) ?? expect.unreachable());
  await cloud.createCollection('orders', { configset: 'shop', shards: 3, replicas: 1 });
  await ledger.add('shop', 20);
  await ledger.add('orders', 50);

  await site.stopAndCopy();
  await site.follow('2. Restore the data', /--replace/);
  await site.follow('4. Rebuild the collections from the cores');
  await cloud.start();
  await ledger.expectComplete();
});
