/** Real brokers keep every acknowledged message while zkd changes their ensemble. */
// @module-tag kafka
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { createKafka, startKafka, type Kafka } from '../support/clients/kafka.js';
import { IMAGE, up, useEnsembles } from '../support/scenario.js';
import { KafkaPage } from '../support/scenarios/kafka-page.js';
import { startZkd } from '../support/zkd.js';

const SETTINGS = ['--image', IMAGE, '--client-port', 'auto'];
const ASSIGNMENT = [
  [1, 2],
  [2, 3],
  [3, 1],
];

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

/** Runs zkd, and keeps sending messages until it has exited with 0. */
async function sendDuring({ client }: Kafka, args: readonly string[]): Promise<void> {
  const command = startZkd(args);
  const child = command.nodeChildProcess;
  let acknowledged = 0;
  while (child.exitCode === null && child.signalCode === null) acknowledged += await client.trySend('orders');
  const { exitCode, stdout, stderr } = await command;
  expect(exitCode, `${stdout}\n${stderr}`).toBe(0);
  expect(acknowledged).toBeGreaterThan(0);
}

/** Checks that the controller can still write to ZooKeeper, and that no message is lost. */
async function expectWorking(kafka: Kafka): Promise<void> {
  await kafka.client.waitUntilInSync();
  await kafka.client.create('later', ASSIGNMENT);
  await kafka.client.send();
  await kafka.expectLedgerAfterRestart();
}

it('Kafka with a chroot keeps every acknowledged message during a drill and a resize', async () => {
  const name = ensembles.name();
  const { cluster } = await up(name, ...SETTINGS, '--size', '3', '--tick-time', '1s');
  const kafka = await startKafka(3, `${cluster.connect}/kafka`);
  const page = await KafkaPage.open({ kafka, name, chroot: '/kafka' });
  expect(await page.follow('Watch the brokers')).toMatch(/broker [123]/);
  await kafka.client.create('orders', ASSIGNMENT);
  await sendDuring(kafka, ['cluster', 'drill', name, '--yes']);
  await sendDuring(kafka, ['cluster', 'up', name, '--size', '5', '--timeout', '5m']);
  await sendDuring(kafka, ['cluster', 'up', name, '--size', '3', '--timeout', '5m', '--yes']);
  await expectWorking(kafka);
});

it("Kafka works on a secure ensemble with the manual's settings, also after a restore", async () => {
  const name = ensembles.name();
  await up(name, ...SETTINGS, '--size', '1', '--secure');
  const kafka = await createKafka(3);
  const page = await KafkaPage.open({ kafka, name, chroot: '' });
  await page.follow('Connect the brokers');
  await kafka.configure((await readFile(join(kafka.folder, 'server.properties'), 'utf8')).split('\n'));
  await kafka.start();
  await kafka.client.create('orders', ASSIGNMENT);
  await page.backUp();
  await kafka.client.move('orders', 0, [2, 3]);
  await kafka.client.send();

  await kafka.stop();
  await page.follow('If the previous data is at hand');
  await page.follow('3. Correct the metadata');
  await kafka.start();
  await expectWorking(kafka);
});
