/** Two real Solr nodes keep indexing while zkd works on their ensemble. */
// @module-tag solr
// @module-tag script
import { readFile } from 'node:fs/promises';
import { afterEach, expect, it } from 'vitest';
import { succeed, up, useEnsembles } from '../support/scenario.js';
import { SolrSite } from '../support/scenarios/solr/solr-site.js';

const ensembles = useEnsembles();

afterEach(() => ensembles.removeAll());

/** Indexes during an operation, and checks the ledger both before and after a restart of Solr. */
async function expectNoLossDuring({ cloud, ledger }: SolrSite, operation: () => Promise<unknown>): Promise<void> {
  await cloud.start();
  await cloud.createCollection('shop', { configset: 'shop', shards: 2, replicas: 2 });
  await ledger.addDuring('shop', operation);
  expect(ledger.size).toBeGreaterThan(10);
  await ledger.expectComplete();
  await cloud.restart();
  await ledger.expectComplete();
}

it('Solr loses no document in a drill and a resize', async () => {
  const site = await SolrSite.create(ensembles, { chroot: '', settings: ['--size', '3'] });
  // Solr's Curator switches to the names of the members, so the manual requires this entry.
  const members = [1, 2, 3, 4, 5].map((id) => `zkd-${site.name}-${id}`);
  for (const node of site.cloud.nodes) await node.addHostsEntry(`127.0.0.1 ${members.join(' ')}`);
  await expectNoLossDuring(site, async () => {
    await succeed(['cluster', 'drill', site.name, '--scenario', 'kill-leader,pause-majority', '--hold', '5s', '--yes']);
    await up(site.name, '--size', '5');
    await up(site.name, '--size', '3', '--yes');
  });
});

it('Solr runs below a chroot of a secure ensemble, and loses no document when that grows', async () => {
  const site = await SolrSite.create(ensembles, { chroot: '/solr', settings: ['--size', '1', '--secure'] });
  await site.run('cluster', 'user', 'add', 'solr', '--out', site.pathOf('users'));
  const properties = await readFile(site.pathOf('users/solr/java.properties'), 'utf8');
  site.cloud.javaOptions = properties
    .trim()
    .split('\n')
    .map((line) => `-D${line}`);
  await expectNoLossDuring(site, () => up(site.name, '--size', '3', '--yes'));
  const overseer = await site.run('leader', 'inspect', '/solr/overseer_elect/leader');
  expect(JSON.stringify(overseer)).toContain('_solr');
});
