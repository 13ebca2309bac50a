/** Follows docs/kafka.md for a real broker in a container, which has no Python and uses the ensemble's network. */
// @module-tag kafka
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { KAFKA_POLL, LONG_RETENTION_MS } from '../../support/clients/kafka-client.js';
import { kafkaJava } from '../../support/clients/kafka-java.js';
import { createKafka, type Kafka } from '../../support/clients/kafka.js';
import { CACHE } from '../../support/machines/machine.js';
import { buildPythonImage } from '../../support/python-image.js';
import { docker, IMAGE, SMALL_LOGS, up, useEnsembles } from '../../support/scenario.js';
import { KafkaPage, readKafkaBlocks } from '../../support/scenarios/kafka-page.js';

const ensembles = useEnsembles();
const TIMEOUT_MS = 400_000;

/** Runs the broker with an alias, without which its controller could not reach it. */
async function runBroker(kafka: Kafka, container: string, network: string): Promise<void> {
  const { address, folder } = kafka.broker(1);
  await kafka.configure([
    'zookeeper.connect=zookeeper:2181',
    'log.dirs=/var/lib/kafka/data',
    'listeners=PLAINTEXT://:9092,HOST://:9093',
    `advertised.listeners=PLAINTEXT://broker:9092,HOST://${address}`,
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT',
  ]);
  const [java, ...javaOptions] = await kafkaJava('INFO');
  const options = [
    `--name=${container}`,
    `--network=${network}`,
    '--network-alias=broker',
    `--publish=${address}:9093`,
    ...[CACHE, kafka.folder].map((path) => `--volume=${path}:${path}:ro`),
    '--volume=/var/lib/kafka/data',
    '--user=0',
    '--no-healthcheck',
    `--entrypoint=${java}`,
  ];
  ensembles.defer(() => docker('rm', '--force', '--volumes', container));
  await docker('run', '--detach', ...options, IMAGE, ...javaOptions, 'kafka.Kafka', join(folder, 'server.properties'));
}

it('a broker in a container keeps its messages when the ensemble is recreated', { timeout: TIMEOUT_MS }, async () => {
  const name = ensembles.name();
  const container = `${name}-broker`;
  await up(name, '--size', '1', '--image', IMAGE, '--client-port', 'auto', '--alias', 'zookeeper', ...SMALL_LOGS);
  const kafka = await createKafka(1);
  const { client } = kafka;
  const page = await KafkaPage.open({ kafka, name, chroot: '' });
  await runBroker(kafka, container, `zkd-${name}`);
  const python = await buildPythonImage(ensembles);
  const [stop = '', list = '', start = ''] = readKafkaBlocks('Brokers in containers').map((block) =>
    block.replace('kafka1 kafka2 kafka3', container).replace('python:3-slim', python),
  );
  await page.run('zkd znode wait /controller --timeout 3m');
  await client.create('orders', [[1]]);
  await page.backUp();
  await client.create('later', [[1]]);
  await client.send();
  await expect(page.run(list)).rejects.toThrow('A broker is using /var/lib/kafka/data');

  await page.run(stop);
  await page.follow('If all volumes were lost');
  await page.run(`${list}python3 reconcile.py ${container}.json\n${start}`);
  await page.run('zkd znode wait /controller --timeout 3m');
  await client.waitUntilInSync();
  const tool = `docker exec ${container} ${kafka.folder}/bin/kafka-configs.sh`;
  await page.run(`sh release-topics.sh --bootstrap-server broker:9092 --kafka-configs '${tool}'`);
  await client.waitForSetting('orders', 'retention.ms', LONG_RETENTION_MS);
  await client.send();
  for (const topic of client.ledger.keys()) await expect.poll(() => client.findMissing(topic), KAFKA_POLL).toEqual([]);
});
