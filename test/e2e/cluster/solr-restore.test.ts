/** The short form of test/soak/solr-restore.test.ts. */
// @module-tag solr
// @module-tag script
import { it } from 'vitest';
import { useEnsembles } from '../../support/scenario.js';
import { placeLeftover, prepareLeftover } from '../../support/scenarios/solr/leftover.js';
import { REBUILD, SolrSite } from '../../support/scenarios/solr/solr-site.js';

const ensembles = useEnsembles();

it('the steps for Solr keep later cores after a restore, and stop at a deleted one', { timeout: 600_000 }, async () => {
  const site = await SolrSite.create(ensembles, { chroot: '/solr' });
  const { cloud, ledger } = site;
  await cloud.start();
  await cloud.createCollection('shop', { configset: 'shop', shards: 1, replicas: 1 });
  await ledger.add('shop', 20);
  await site.backUp();

  const leftover = await prepareLeftover(site, 'shop');
  await cloud.createCollection('orders', { configset: 'shop', shards: 3, replicas: 1 });
  await ledger.add('orders', 50);
  await placeLeftover(site, leftover);

  await site.stopAndCopy();
  await site.follow('2. Restore the data', /--replace/);
  await site.removeLeftover(leftover);
  await site.follow(REBUILD);
  await cloud.start();
  await ledger.expectComplete();
});
