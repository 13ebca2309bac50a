/**
 * Undoes accidents in the tree of a real Solr, and runs the commands that the undo prints. On fakes:
 * test/commands/znode/restore-applications.test.ts.
 */
// @module-tag solr
import { appendFile, cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { beforeAll, expect, it } from 'vitest';
import { SolrLedger } from '../support/clients/solr-ledger.js';
import { SOLR_POLL } from '../support/clients/solr-node.js';
import { CONFIGSET, SolrCloud } from '../support/clients/solr.js';
import { SOLR_DISTRIBUTION, SOLR_JDK } from '../support/machines/machine.js';
import { IMAGE, up, useEnsembles, WITHOUT_SYNC, type Cluster } from '../support/scenario.js';
import { useExampleRunner } from '../support/scenarios/help-examples.js';
import { ACL_CHANGE, DELETION, listRestores, RUN, UndoOperator } from '../support/scenarios/undo-operator.js';

const ensembles = useEnsembles();
let cluster: Cluster;
const operator = new UndoOperator(useExampleRunner(() => ({ ZKD_CLUSTER: cluster.name, no_proxy: '127.0.0.1' })));

beforeAll(async () => {
  const settings = ['--size', '1', '--image', IMAGE, '--client-port', 'auto', '--set', 'preAllocSize=1024'];
  ({ cluster } = await up(ensembles.name(), ...settings, ...WITHOUT_SYNC));
});

/** Starts nodes with the collection `shop`, which has documents and a replica on each of them. */
async function startWithCollection(root: string, size: number) {
  await operator.run(`zkd znode import ${CONFIGSET} ${root}/configs/shop`);
  const cloud = await SolrCloud.create(`${cluster.connect}${root}`, size);
  await cloud.start();
  await cloud.createCollection('shop', { configset: 'shop', shards: 1, replicas: size });
  const ledger = new SolrLedger(cloud);
  await ledger.add('shop', 20);
  return { cloud, ledger };
}

/** Uploads a configset with Solr's own tool. Its schema rejects the documents of a ledger, and it has a new file. */
async function uploadWrongConfigset({ folder, zkHost }: SolrCloud): Promise<void> {
  const wrong = join(folder, 'wrong');
  await cp(CONFIGSET, wrong, { recursive: true });
  const schema = await readFile(join(wrong, 'schema.xml'), 'utf8');
  const field = '<field name="price" type="long" required="true"/>';
  await writeFile(join(wrong, 'schema.xml'), schema.replace('<uniqueKey>', `${field}<uniqueKey>`));
  await appendFile(join(wrong, 'solrconfig.xml'), '<!-- Another shop -->');
  await writeFile(join(wrong, 'stopwords.txt'), 'the');
  const env = {
    SOLR_JAVA_HOME: SOLR_JDK,
    SOLR_PID_DIR: folder,
    SOLR_TOOL_OPTS: '-Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC',
  };
  await execa(join(SOLR_DISTRIBUTION, 'bin/solr'), ['zk', 'upconfig', '-z', zkHost, '-n', 'shop', '-d', wrong], {
    env,
  });
}

/** Checks that Solr accepts documents and collections, and has all documents of the ledger, also after a restart. */
async function expectWorking(cloud: SolrCloud, ledger: SolrLedger): Promise<void> {
  await cloud.createCollection('later', { configset: 'shop', shards: 1, replicas: 1 });
  await ledger.add('later', 10);
  await ledger.expectComplete();
  await cloud.restart();
  await ledger.expectComplete();
}

it('a wrong configset is undone with one command, and the collection accepts documents after its reload', async () => {
  const { cloud, ledger } = await startWithCollection('/upload', 2);
  for (const path of ['/upload', '/upload/collections', '/upload/overseer'])
    expect(await operator.readHistory(path), "the overseer's writes").not.toContain('--until');
  await uploadWrongConfigset(cloud);
  await cloud.admin('RELOAD', { name: 'shop' });
  await expect(ledger.add('shop', 1)).rejects.toThrow('missing required field');

  expect(listRestores(await operator.readHistory('/upload/configs'))[0]).toContain('--until');
  const output = await operator.undo('/upload/configs', RUN);
  expect(output).toContain('Documents that Solr has indexed with the wrong files of configset "shop"');
  expect(await operator.followUp(output)).toBe(1);
  const exported = join(cloud.folder, 'exported');
  await operator.run(`zkd znode export /upload/configs/shop --dir ${exported}`);
  await operator.run(`diff -r ${CONFIGSET} ${exported}`);
  await expectWorking(cloud, ledger);
});

it('a deleted configset is undone, and a node that has started without it serves again', async () => {
  const { cloud, ledger } = await startWithCollection('/deleted', 1);
  await operator.run('zkd znode rm /deleted/configs/shop --recursive --yes');
  await cloud.stop();
  await cloud.start();
  const readLog = () => readFile(cloud.runningNode.logFile, 'utf8');
  await expect.poll(readLog, SOLR_POLL).toContain('SolrCore failed to load on startup');

  const output = await operator.undo('/deleted/configs', DELETION);
  expect(await operator.followUp(output)).toBe(1);
  expect(output).toContain('could not load a replica, restart that node');
  await cloud.restart();
  await expectWorking(cloud, ledger);
});

it('Solr works after the undo of a recursive change of ACLs', async () => {
  const { cloud, ledger } = await startWithCollection('/locked', 2);
  await operator.run('ZKD_AUTH=digest:ops:example zkd znode acl set /locked auth::cdrwa --recursive --yes');
  await expect(cloud.admin('RELOAD', { name: 'shop' })).rejects.toThrow();

  const output = await operator.undo('/locked', ACL_CHANGE, '--yes --ignore-acl');
  await operator.run(`zkd znode get /collections/shop/leaders/shard1/leader --connect ${cloud.zkHost}`);
  expect(output).toContain('Restart the Solr nodes one at a time');
  for (const node of cloud.nodes) {
    await node.stop();
    await cloud.start();
    await cloud.waitUntilActive();
  }
  await expectWorking(cloud, ledger);
});

it('the plan for a collection that was deleted under a running node says that its documents are gone', async () => {
  const { cloud } = await startWithCollection('/gone', 1);
  await operator.run('zkd znode rm /gone/collections/shop --recursive --yes --force');
  const listCores = () => operator.run(`ls ${cloud.runningNode.home}`);
  await expect.poll(listCores, SOLR_POLL).not.toContain('shop');
  const plan = await operator.undo('/gone/collections', DELETION, '--dry-run');
  expect(plan).toContain('has deleted the documents of collection "shop" in /gone');
});
