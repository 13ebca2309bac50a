/**
 * Follows the manual's steps for two real Solr nodes, after ZooKeeper's data has gone back. The ledger is checked after
 * the nodes have started again. ZKD_SEED sets the first of the ten rounds.
 */
// @module-tag solr
// @module-tag script
import { readFile } from 'node:fs/promises';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { SOLR_POLL, type SolrNode } from '../support/clients/solr-node.js';
import { useEnsembles } from '../support/scenario.js';
import { LATER_ALIAS, LATER_CONFIGSET, LATER_SECURITY, playPast } from '../support/scenarios/solr/random-past.js';
import { REBUILD, SolrSite } from '../support/scenarios/solr/solr-site.js';
import { Random } from '../support/zab/random.js';
import { zkd } from '../support/zkd.js';

const SEED_COUNT = 10;
const RESTORE = '2. Restore the data';
const COPY_PREVIOUS = "3. Copy Solr's znodes from the previous data";

const ensembles = useEnsembles();
const seedSetting = process.env['ZKD_SEED'] ?? '1';
const firstSeed = seedSetting === 'random' ? Date.now() % 1e9 : Number(seedSetting);

afterEach(() => ensembles.removeAll());

/** Starts the nodes in the worst order, in which the replicas that are behind are the first candidates. */
async function startLaggingFirst({ cloud }: SolrSite, lagging: SolrNode): Promise<void> {
  await cloud.start([lagging]);
  await cloud.start();
}

/**
 * Waits until the nodes have elected all leaders, or Solr has rejected the only replica that its terms allow. It does
 * that if the other replica has just copied the index, so that its short transaction log looks more recent.
 */
async function isElectionStuck({ cloud }: SolrSite, lagging: SolrNode): Promise<boolean> {
  const current = cloud.nodes.find((node) => node !== lagging) ?? expect.unreachable();
  return vi.waitFor(async () => {
    if ((await readFile(current.logFile, 'utf8')).includes('Our versions are too old')) return true;
    expect((await cloud.listReplicas()).filter(({ isActive }) => !isActive)).toEqual([]);
    return false;
  }, SOLR_POLL);
}

async function expectLaterSettings({ cloud, chroot, name }: SolrSite): Promise<void> {
  expect(await cloud.admin('LISTALIASES')).toMatchObject({ aliases: { [LATER_ALIAS]: 'orders' } });
  const { stdout } = await zkd(['znode', 'get', `${chroot}/security.json`, '--cluster', name]);
  expect(stdout).toBe(LATER_SECURITY);
}

describe('the steps for Solr keep every acknowledged document, with and without the previous data', () => {
  for (let seed = firstSeed; seed < firstSeed + SEED_COUNT; seed += 1)
    it(`in round ${seed}`, async () => {
      const site = await SolrSite.create(ensembles, { chroot: seed % 2 === 0 ? '' : '/solr' });
      const { lagging, leftover } = await playPast(site, new Random(seed));
      await site.stopAndCopy();

      await site.follow(RESTORE, /--replace/);
      await site.follow(COPY_PREVIOUS);
      await startLaggingFirst(site, lagging);
      const isStuck = await isElectionStuck(site, lagging);
      if (isStuck) {
        await site.cloud.stop();
        await site.removeLeftover(leftover);
        await site.follow(REBUILD);
        await startLaggingFirst(site, lagging);
      }
      await site.ledger.copy().expectComplete();
      await expectLaterSettings(site);

      await site.resetNodes();
      await site.loseVolumesAndRestore();
      if (!isStuck) await site.removeLeftover(leftover);
      await site.follow(REBUILD);
      await site.uploadConfigset(LATER_CONFIGSET);
      await startLaggingFirst(site, lagging);
      await site.ledger.expectComplete();
    });
});

/** Takes a backup while the second node is behind. Afterwards, the first falls behind, and a collection is added. */
async function swapLaggingNode(site: SolrSite): Promise<SolrNode> {
  const { cloud, ledger } = site;
  const [first = expect.unreachable(), second = expect.unreachable()] = cloud.nodes;
  await cloud.start();
  await cloud.createCollection('shop', { configset: 'shop', shards: 1, replicas: 2 });
  await second.stop();
  await cloud.waitUntilActive();
  await ledger.add('shop', 20);
  await site.backUp();
  await cloud.start();
  await cloud.waitUntilActive();
  await first.stop();
  await cloud.waitUntilActive();
  await ledger.add('shop', 300);
  await cloud.createCollection('orders', { configset: 'shop', shards: 1, replicas: 1 });
  await ledger.add('orders', 30);
  return first;
}

it('a restore of the collections keeps all documents, and one without the corrections leaves them unreachable', async () => {
  const site = await SolrSite.create(ensembles, { chroot: '/solr' });
  const { cloud, ledger } = site;
  const lagging = await swapLaggingNode(site);
  await site.stopAndCopy();

  // Only the collections are damaged.
  await site.run('znode', 'rm', '/solr/collections', '--recursive', '--yes');
  await site.follow(RESTORE, /^zkd znode restore/);
  await site.follow(REBUILD);
  await startLaggingFirst(site, lagging);
  await ledger.copy().expectComplete();

  await site.resetNodes();
  await site.waitUntilUnregistered();
  await site.follow(RESTORE, /--replace/);
  await startLaggingFirst(site, lagging);
  // The restored terms allow only the replica that is behind to lead, which then finds that it cannot.
  await expect.poll(() => readFile(lagging.logFile, 'utf8'), SOLR_POLL).toContain('Our versions are too old');
  const current = cloud.nodes.find((node) => node !== lagging) ?? expect.unreachable();
  await expect.poll(() => readFile(current.logFile, 'utf8'), SOLR_POLL).toContain('replicas with higher term');
  expect(await ledger.countMissing('shop')).toBe(320);
  expect(await ledger.countMissing('orders')).toBe(30);
});

it('the steps for Solr rebuild the collections in an empty ZooKeeper, and restore a configset', async () => {
  const site = await SolrSite.create(ensembles, { chroot: '/solr' });
  const { cloud, ledger } = site;
  await cloud.start();
  await cloud.createCollection('shop', { configset: 'shop', shards: 5, replicas: 1 });
  await ledger.add('shop', 200);
  await site.backUp();

  await site.run('znode', 'set', '/solr/configs/shop/schema.xml', 'damaged');
  await expect(cloud.admin('RELOAD', { name: 'shop' })).rejects.toThrow('RELOAD');
  await site.follow('Restore a configset');
  await ledger.expectComplete();

  await site.stopAndCopy();
  await site.run('znode', 'rm', '/solr', '--recursive', '--yes');
  await site.follow(RESTORE, /^zkd znode create/);
  await site.follow(REBUILD);
  await site.uploadConfigset('shop');
  await cloud.start();
  await ledger.expectComplete();

  // A new replica must not get the name of a rebuilt one.
  const [replica = expect.unreachable()] = await cloud.listReplicas('shop');
  await cloud.moveReplica(replica, replica.node);
  await cloud.restart();
  await ledger.expectComplete();
});

it('the steps for Solr keep each document once after a shard was split', async () => {
  const site = await SolrSite.create(ensembles, { chroot: '/solr' });
  const { cloud, ledger } = site;
  await cloud.start();
  await cloud.createCollection('shop', { configset: 'shop', shards: 1, replicas: 1 });
  await ledger.add('shop', 40);
  await site.backUp();
  await cloud.admin('SPLITSHARD', { collection: 'shop', shard: 'shard1' });
  await expect.poll(async () => JSON.stringify(await cloud.admin('CLUSTERSTATUS')), SOLR_POLL).toContain('"inactive"');
  // A node that has not noticed the end of the split rejects documents.
  await cloud.restart();
  await ledger.add('shop', 40);
  await site.stopAndCopy();
  await site.follow(RESTORE, /--replace/);

  const path = '/solr/collections/shop/state.json';
  const { data } = await site.run<{ data: string }>('znode', 'get', path);
  const { shop } = JSON.parse(data) as { shop: { shards: Record<string, object> } };
  const shards = {
    shard1: { ...shop.shards['shard1'], state: 'inactive' },
    shard1_0: { range: '80000000-ffffffff', state: 'active' },
    shard1_1: { range: '0-7fffffff', state: 'active' },
  };
  await site.run('znode', 'set', path, JSON.stringify({ shop: { ...shop, shards } }));
  await site.follow(REBUILD);
  await cloud.start();
  await ledger.expectComplete();
  const all = await cloud.runningNode.request('shop/select?q=*:*&rows=0');
  expect(all).toMatchObject({ response: { numFound: ledger.size } });
});
