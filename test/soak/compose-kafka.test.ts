/** Breaks a compose project with a real Kafka, follows the doctor's steps, and reads every acknowledged message. */
// @module-tag kafka
// @module-tag compose
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { KAFKA_POLL } from '../support/clients/kafka-client.js';
import { kafkaJava, LOG_SETTINGS } from '../support/clients/kafka-java.js';
import { createKafka } from '../support/clients/kafka.js';
import { defineServers } from '../support/machines/compose-project.js';
import { CACHE } from '../support/machines/machine.js';
import { buildPythonImage } from '../support/python-image.js';
import { docker, IMAGE, useEnsembles } from '../support/scenario.js';
import { ComposeUser } from '../support/scenarios/compose-user.js';
import { KafkaPage, readKafkaBlocks } from '../support/scenarios/kafka-page.js';

const ensembles = useEnsembles();
const POLL = { timeout: 240_000, interval: 2000 };

/** Starts ZooKeeper and a broker, and sends messages. Only with `namesData` does a server have a named volume. */
async function startShop(size: number, chroot: string, { restart = 'no', namesData = false, sessionMs = 40_000 } = {}) {
  const kafka = await createKafka(1);
  const { address, folder } = kafka.broker(1);
  await kafka.configure([
    'log.dirs=/var/lib/kafka/data',
    'listeners=PLAINTEXT://:9092,HOST://:9093',
    `advertised.listeners=PLAINTEXT://kafka:9092,HOST://${address}`,
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT',
    `zookeeper.session.timeout.ms=${sessionMs}`,
  ]);
  const servers = await defineServers(ensembles, 'official', size);
  for (const { environment = {} } of Object.values(servers))
    environment['ZOO_CFG_EXTRA'] = `maxSessionTimeout=${sessionMs}`;
  const dataVolumes = namesData ? Object.keys(servers) : [];
  for (const name of dataVolumes) servers[name] = { ...servers[name], volumes: [`${name}:/data`] };
  const addresses = Object.keys(servers).map((service, index) => `${service}:${index + 1}2181`);
  const broker = {
    image: IMAGE,
    user: '0',
    restart,
    depends_on: Object.keys(servers),
    entrypoint: ['sh', '-c', 'exec "$$@" --override zookeeper.connect=$$KAFKA_ZOOKEEPER_CONNECT', 'sh'],
    command: [...(await kafkaJava('INFO')), 'kafka.Kafka', join(folder, 'server.properties')],
    environment: { KAFKA_ZOOKEEPER_CONNECT: addresses.join() + chroot },
    ports: [`${address}:9093`],
    volumes: [
      ...[CACHE, LOG_SETTINGS, kafka.folder].map((path) => `${path}:${path}:ro`),
      'messages:/var/lib/kafka/data',
    ],
  };
  const user = await ComposeUser.start(ensembles.name(), {
    services: { ...servers, kafka: broker },
    volumes: Object.fromEntries(['messages', ...dataVolumes].map((name) => [name, {}])),
  });
  const { client } = kafka;
  const container = `${user.name}-kafka-1`;
  const waitForBroker = () => user.zkd(`znode wait ${chroot}/controller`);
  await waitForBroker();
  await client.create('orders', [[1], [1]]);
  await client.send();

  async function expectAllMessages(): Promise<void> {
    await waitForBroker();
    await client.waitUntilInSync();
    await client.send();
    for (const topic of client.ledger.keys())
      await expect.poll(() => client.findMissing(topic), KAFKA_POLL).toEqual([]);
    expect((await user.askDoctor()).checks.find(({ id }) => id === 'applications')?.status).toBe('pass');
  }

  /** Follows the doctor's last step with the page that it names, and checks that the data outlives the containers. */
  async function finishRestore(step: string | undefined): Promise<void> {
    expect(step).toContain('kafka.md');
    const page = await KafkaPage.open({ kafka, name: user.name, chroot });
    const [, list = ''] = readKafkaBlocks('Brokers in containers');
    const python = await buildPythonImage(ensembles);
    await page.run(list.replace('kafka1 kafka2 kafka3', container).replace('python:3-slim', python));
    await page.run(
      `unset ZKD_CLUSTER; python3 reconcile.py --chroot "$CHROOT" ${container}.json -- --docker=${user.name}`,
    );
    await user.follow(step);
    await expectAllMessages();
    const tool = `docker exec ${container} ${kafka.folder}/bin/kafka-configs.sh`;
    await page.run(`sh release-topics.sh --bootstrap-server kafka:9092 --kafka-configs '${tool}'`);

    await user.compose('down --timeout 120');
    await user.up();
    await expectAllMessages();
  }
  const waitForLine = (text: string) => expect.poll(() => user.compose('logs kafka'), POLL).toContain(text);
  return { kafka, user, broker, container, expectAllMessages, finishRestore, waitForLine };
}

/** Leaves the volumes of a project with another Kafka cluster. The restart puts its id into a snapshot. */
async function leaveOtherProject(): Promise<string[]> {
  const other = await ComposeUser.start(ensembles.name(), { services: await defineServers(ensembles, 'official', 1) });
  await other.zkd(`znode create /cluster/id '{"version":"1","id":"${other.name}"}' --parents`);
  await other.compose('restart');
  await other.zkd('cluster wait');
  const volumes = await other.listVolumes();
  await other.compose('down');
  return volumes;
}

/** Makes all servers seem to have started in the same second, so that only their content pairs the volumes. */
async function alignFirstStarts(volumes: readonly string[]): Promise<void> {
  const mounts = volumes.map((volume) => `--volume=${volume}:/old/${volume}`);
  await docker('run', '--rm', '--user=0', ...mounts, '--entrypoint=sh', IMAGE, '-c', 'touch -d "1 hour ago" /old/*');
}

describe('a broker in a compose project gets all its messages back', { timeout: 1_200_000 }, () => {
  it('if it dials localhost', async () => {
    const { user, broker, expectAllMessages, waitForLine } = await startShop(1, '/kafka');
    expect((await user.askDoctor()).conclusion).toMatchObject({ state: 'healthy', causes: [] });
    broker.environment.KAFKA_ZOOKEEPER_CONNECT = 'localhost:12181/kafka';
    await user.compose('up --detach --timeout 120');
    await waitForLine('Connection refused');
    const { conclusion } = await user.askDoctor();
    expect(conclusion.causes[0]).toMatch(/the service kafka .* dials localhost/);
    await user.follow(conclusion.nextSteps[0]);
    await expectAllMessages();
  });

  it('if the znode of its previous process still exists', async () => {
    // The session must last until the broker has started again and failed, also on a busy machine.
    const { user, container, expectAllMessages } = await startShop(1, '/kafka', { sessionMs: 120_000 });
    await user.compose('restart --timeout 0 kafka');
    await docker('wait', container);
    const { conclusion } = await user.askDoctor();
    expect(conclusion.causes[0]).toMatch(/the service kafka has exited: its ephemeral znode \S+ belongs to /);
    await user.follow(conclusion.nextSteps.find((step) => step.includes('/kafka/brokers/ids/1 --gone')));
    await expectAllMessages();
  });

  it.each([
    { size: 1, chroot: '', restart: 'no', otherProjects: 2 },
    { size: 3, chroot: '/kafka', restart: 'on-failure', otherProjects: 0 },
  ])(
    'after "compose down" with $size servers and $otherProjects other projects',
    async ({ size, chroot, restart, otherProjects }) => {
      const { kafka, user, finishRestore, waitForLine } = await startShop(size, chroot, { restart });
      // The last member writes a snapshot, and then misses a topic if there are others.
      await user.compose(`restart --no-deps zk${size}`);
      await user.zkd('cluster wait');
      if (size > 1) await docker('stop', `${user.name}-zk${size}-1`);
      await kafka.client.create('later', [[1]]);
      await kafka.client.send();
      const own = await user.listVolumes();
      await user.compose('down --timeout 120');
      const foreign = await Promise.all(Array.from({ length: otherProjects }, leaveOtherProject));
      await alignFirstStarts([...own, ...foreign.flat()]);
      await user.up();
      await waitForLine('Exiting Kafka');

      const { conclusion } = await user.askDoctor();
      const [stop, copy, recreate, start] = conclusion.nextSteps;
      expect(conclusion.causes[0]).toContain('the service kafka needs the Kafka cluster id');
      for (const volume of foreign.flat()) expect(copy).not.toContain(volume);
      for (const step of [stop, copy, recreate]) await user.follow(step);
      expect(await user.compose('ps --services --status running')).not.toContain('kafka');
      await user.zkd('cluster wait');
      await user.zkd(`znode get ${chroot}/config/topics/later`);
      await finishRestore(start);
    },
  );

  it('after "compose down" if only /data has a named volume', async () => {
    const { user, finishRestore, waitForLine } = await startShop(1, '', { namesData: true });
    await user.compose('down --timeout 120');
    await user.up();
    await waitForLine('Exiting Kafka');

    const { conclusion } = await user.askDoctor([10]);
    const [stop, restore, move, start] = conclusion.nextSteps;
    expect(conclusion.causes[0]).toContain('the service kafka needs the Kafka cluster id');
    expect(stop).toContain('Stop all brokers first');
    await user.compose('stop kafka');
    await user.follow(`${restore} --yes`);
    await user.follow(move);
    await user.zkd('cluster wait');
    await finishRestore(start);
  });
});
