/**
 * Undoes accidents in the tree of a real Kafka, and runs the commands that the undo prints. On fakes:
 * test/commands/znode/restore-applications.test.ts.
 */
// @module-tag kafka
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { KAFKA_POLL, LONG_RETENTION_MS, type KafkaClient } from '../support/clients/kafka-client.js';
import { startKafka, type Kafka } from '../support/clients/kafka.js';
import { IMAGE, up, useEnsembles, WITHOUT_SYNC, type Cluster } from '../support/scenario.js';
import { useExampleRunner } from '../support/scenarios/help-examples.js';
import { ACL_CHANGE, DATA_CHANGE, DELETION, listRestores, UndoOperator } from '../support/scenarios/undo-operator.js';

const ensembles = useEnsembles();
let cluster: Cluster;
const runner = useExampleRunner(() => ({ ZKD_CLUSTER: cluster.name }));
const operator = new UndoOperator(runner);

beforeAll(async () => {
  const settings = ['--size', '1', '--image', IMAGE, '--client-port', 'auto', '--set', 'preAllocSize=1024'];
  ({ cluster } = await up(ensembles.name(), ...settings, ...WITHOUT_SYNC));
});

/** Starts brokers with the topic `orders`, which has messages in partitions on all of them. */
async function startWithTopic(root: string, size: number, partitions = 2): Promise<Kafka> {
  const kafka = await startKafka(size, `${cluster.connect}${root}`);
  const ids = kafka.brokers.map(({ id }) => id);
  const assignment = Array.from({ length: partitions }, (_, index) => (index % 2 === 0 ? ids : ids.toReversed()));
  await kafka.client.create('orders', assignment);
  await kafka.client.waitUntilInSync();
  await kafka.client.send();
  return kafka;
}

async function restartOneByOne({ brokers }: Kafka): Promise<void> {
  for (const broker of brokers) {
    await broker.stop();
    await broker.start();
  }
}

/** Checks that Kafka accepts messages and topics, and has all messages of the ledger, also after a restart. */
async function expectWorking(kafka: Kafka): Promise<void> {
  const { client } = kafka;
  await client.waitUntilInSync();
  await client.create('later', [[1]]);
  await client.waitUntilInSync();
  await client.send();
  for (const topic of client.ledger.keys()) expect(await client.findMissing(topic)).toEqual([]);
  await kafka.expectLedgerAfterRestart();
  await client.send();
}

/** Waits until Kafka has deleted all messages of a topic, which the ledger then no longer expects. */
async function waitUntilExpired(client: KafkaClient, topic: string): Promise<void> {
  await expect.poll(() => client.findMissing(topic), KAFKA_POLL).toEqual(client.ledger.get(topic));
  client.ledger.set(topic, []);
}

it('a large topic that was deleted under running brokers works after the undo', async () => {
  const kafka = await startWithTopic('/running', 2, 40);
  // Each restart raises the epochs of the partitions.
  for (const broker of kafka.brokers) {
    await broker.stop();
    await broker.start();
    await kafka.client.waitUntilInSync();
  }
  expect(await operator.readHistory('/running')).not.toMatch(/--until|controller_epoch --changed/);
  await operator.run('zkd znode rm /running/brokers/topics/orders --recursive --yes --force');
  await kafka.client.send();

  const output = await operator.undo('/running/brokers', DELETION);
  expect(output).toContain('Will raise the version of 40 znodes');
  expect(output).not.toContain('No undo brings them back');
  expect(await operator.followUp(output)).toBe(1);
  await expectWorking(kafka);
});

it('a deleted topic works after the undo if the brokers have restarted meanwhile', async () => {
  const kafka = await startWithTopic('/restarted', 2);
  await kafka.expectLedgerAfterRestart();
  await operator.run('zkd znode rm /restarted/brokers/topics/orders --recursive --yes --force');
  await kafka.stop();
  await kafka.start();

  const target = `--connect ${cluster.connect}/restarted`;
  const plan = await operator.run(`zkd znode restore /brokers --deleted --dry-run ${target}`);
  const output = await operator.run(`${listRestores(plan)[0]} --yes`);
  expect(await operator.followUp(output)).toBe(1);
  await expectWorking(kafka);
});

it('a topic whose settings were deleted separately keeps its messages', async () => {
  const kafka = await startWithTopic('/separate', 1);
  await operator.run('zkd znode rm /separate/config/topics/orders --force');
  await operator.run('zkd znode rm /separate/brokers/topics/orders --recursive --yes --force');

  const [undoTopic] = listRestores(await operator.run('zkd znode restore /separate/brokers --deleted --dry-run'));
  const first = await operator.run(`${undoTopic} --yes`);
  expect(first).not.toContain('znode rm');
  const undoSettings = listRestores(first).at(-1);
  expect(await operator.followUp(await operator.run(`${undoSettings} --yes`))).toBe(1);
  expect(await operator.followUp(await operator.run(`${undoTopic} --yes`))).toBe(1);
  await expectWorking(kafka);
});

it('a deleted topic that a producer has created again keeps its settings and its messages', async () => {
  const kafka = await startWithTopic('/recreated', 1);
  await operator.run('zkd znode rm /recreated/brokers/topics/orders --recursive --yes --force');
  await kafka.stop();
  await kafka.configure([`zookeeper.connect=${cluster.connect}/recreated`, 'auto.create.topics.enable=true']);
  await kafka.start();
  await kafka.client.trySend('orders');
  expect(await operator.run('zkd znode get /recreated/config/topics/orders')).toContain('"config":{}');

  const plan = await operator.run('zkd znode restore /recreated/brokers/topics/orders --deleted --dry-run');
  const undoTopic = `${listRestores(plan).find((line) => line.includes('--deleted'))} --yes`;
  let output = await operator.run(undoTopic);
  // These overwrite the new topic's znodes, and finally revert its settings.
  for (const line of listRestores(output)) {
    expect(output).not.toContain('znode rm');
    output = await operator.run(`${line} --yes ${line.includes('/brokers/') ? '--force' : ''}`);
  }
  expect(await operator.followUp(output)).toBe(1);
  expect(await operator.followUp(await operator.run(undoTopic))).toBe(1);
  await expectWorking(kafka);
  expect(await kafka.client.readSetting('orders', 'retention.ms')).toBe(String(LONG_RETENTION_MS));
});

it('a topic that Kafka has deleted comes back empty, as the plan says, and accepts messages', async () => {
  const kafka = await startWithTopic('/requested', 2);
  const { client } = kafka;
  const retention = await client.readSetting('orders', 'retention.ms');
  await client.delete('orders');
  await expect
    .poll(() => operator.run('zkd znode ls /requested/admin/delete_topics'), KAFKA_POLL)
    .not.toMatch('orders');

  const { exitCode, output: plan } = await runner.type(await operator.findUndo('/requested', DELETION));
  expect(exitCode, plan).toBe(12);
  const withoutRequest = listRestores(plan);
  expect(withoutRequest, plan).toHaveLength(2);
  const [undoTopic, undoSettings] = withoutRequest.map((line) => `${line} --yes`);
  const output = await operator.run(undoTopic ?? '');
  expect(output).toContain('Kafka has deleted the messages of topic "orders" in /requested from its disks');
  expect(output).toContain('Then repeat this undo');
  for (const line of [undoSettings, undoTopic]) expect(await operator.followUp(await operator.run(line ?? ''))).toBe(1);
  client.ledger.set('orders', []);
  await expectWorking(kafka);
  expect(await client.readSetting('orders', 'retention.ms')).toBe(retention);
});

it('after the undo of a wrong retention, brokers keep new messages', async () => {
  const kafka = await startWithTopic('/retention', 1);
  const { client } = kafka;
  await client.create('control', [[1]], 1000);
  await client.configure('orders', 'retention.ms', 1000);
  await waitUntilExpired(client, 'orders');

  const output = await operator.undo('/retention/config/topics/orders', DATA_CHANGE);
  expect(output).toMatch(/If Kafka has deleted messages of topic "orders" .* they are gone/);
  expect(await operator.followUp(output)).toBe(1);
  const readLog = () => readFile(join(kafka.broker(1).folder, 'server.log'), 'utf8');
  const lastOverride = async () => (await readLog()).match(/override for entityPath: topics\/orders.*/g)?.at(-1);
  await expect.poll(lastOverride, KAFKA_POLL).not.toMatch(/=1000\b|-> 1000\b/);
  await client.send('orders');
  // Once these messages are gone twice, the broker has checked the retention of all topics.
  for (let round = 0; round < 2; round += 1) {
    await client.send('control');
    await waitUntilExpired(client, 'control');
  }
  client.ledger.delete('control');
  await expectWorking(kafka);

  for (const entity of ['brokers/1', 'clients/app', 'users/ann', 'users/ann/clients/app', 'ips/10.0.0.1']) {
    const path = `/retention/config/${entity}`;
    await operator.run(`zkd znode create ${path} '{"version":1,"config":{}}' --parents`);
    await operator.run(`zkd znode set ${path} wrong`);
    expect(await operator.followUp(await operator.undo(path, DATA_CHANGE))).toBe(1);
    await expect.poll(readLog, KAFKA_POLL).toContain(`override for entityPath: ${entity} `);
  }
});

it('Kafka works after the undo of a recursive change of ACLs', async () => {
  const kafka = await startWithTopic('/locked', 2);
  await operator.run('ZKD_AUTH=digest:ops:example zkd znode acl set /locked auth::cdrwa --recursive --yes');
  await expect(kafka.client.create('rejected', [[1]])).rejects.toThrow();

  const output = await operator.undo('/locked', ACL_CHANGE, '--yes --ignore-acl');
  expect(output).toMatch(/^~ \/locked\/brokers\/ids\/1 +acl/im);
  expect(await operator.followUp(output)).toBe(1);
  expect(output).toContain('Restart the brokers one at a time');
  await restartOneByOne(kafka);
  await expectWorking(kafka);
});

it('Kafka works after the undo of a deletion that has included the registrations of the brokers', async () => {
  const kafka = await startWithTopic('/all', 2);
  await operator.run('zkd znode rm /all/brokers --recursive --yes --force');

  const output = await operator.undo('/all/brokers', DELETION);
  await operator.followUp(output);
  expect(output).toContain('Restart the brokers one at a time');
  await restartOneByOne(kafka);
  await expectWorking(kafka);
});
