/** A compose project in which two real brokers have the id 1, and an operator who follows the advice for that. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { kafkaJava, LOG_SETTINGS } from '../../clients/kafka-java.js';
import { createKafka, type Kafka } from '../../clients/kafka.js';
import { officialService } from '../../machines/compose-project.js';
import { CACHE } from '../../machines/machine.js';
import { docker, IMAGE, type Ensembles } from '../../scenario.js';
import { ComposeUser } from '../compose-user.js';
import { KafkaPage, readKafkaBlocks } from '../kafka-page.js';

export const TWINS_SECTION = 'Two brokers with one id';
const LOG_DIR = '/var/lib/kafka/data';
const SERVICES = ['original', 'copy', 'third'] as const;
const NEW_ID = 9;
const POLL = { timeout: 240_000, interval: 1000 };

type BrokerService = (typeof SERVICES)[number];

/** Defines a broker that starts only on request. Its messages are not on a volume, so a new container lacks them. */
async function defineBroker(kafka: Kafka, service: BrokerService): Promise<Record<string, unknown>> {
  const broker = kafka.broker(SERVICES.indexOf(service) + 1);
  await broker.configure([
    'zookeeper.connect=zookeeper:2181',
    `log.dirs=${LOG_DIR}`,
    'listeners=PLAINTEXT://:9092,HOST://:9093',
    `advertised.listeners=PLAINTEXT://${service}:9092,HOST://${broker.address}`,
    'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,HOST:PLAINTEXT',
  ]);
  return {
    image: IMAGE,
    user: '0',
    stop_grace_period: '120s',
    entrypoint: ['sh', '-c', 'exec "$$@" --override broker.id=$$KAFKA_BROKER_ID', 'sh'],
    command: [...(await kafkaJava('INFO')), 'kafka.Kafka', join(broker.folder, 'server.properties')],
    environment: { KAFKA_BROKER_ID: service === 'third' ? '3' : '1' },
    ports: [`${broker.address}:9093`],
    volumes: [CACHE, LOG_SETTINGS, kafka.folder].map((path) => `${path}:${path}:ro`),
  };
}

export class BrokerTwins {
  private constructor(
    readonly kafka: Kafka,
    readonly user: ComposeUser,
    readonly page: KafkaPage,
  ) {}

  /** Starts only ZooKeeper. Without its AdminServer, the doctor cannot find the owner of a znode. */
  static async open(ensembles: Ensembles, hasAdminServer: boolean): Promise<BrokerTwins> {
    const kafka = await createKafka(SERVICES.length);
    const zookeeper = officialService({ ZOO_ADMINSERVER_ENABLED: String(hasAdminServer) });
    const user = await ComposeUser.start(ensembles.name(), { services: { zookeeper } });
    for (const service of SERVICES) user.file.services[service] = await defineBroker(kafka, service);
    const page = await KafkaPage.open({ kafka, name: user.name, chroot: '' });
    return new BrokerTwins(kafka, user, page);
  }

  containerOf(service: BrokerService): string {
    return `${this.user.name}-${service}-1`;
  }

  /** Starts a broker, and waits until it has registered. */
  async start(service: BrokerService): Promise<void> {
    await this.user.compose(`up --detach --no-deps ${service}`);
    await this.user.zkd(`znode wait /brokers/ids/${service === 'third' ? 3 : 1}`);
  }

  /** Starts a broker whose id is taken, and waits until it has failed. */
  async startInVain(service: BrokerService): Promise<void> {
    await this.user.compose(`up --detach --no-deps ${service}`);
    await expect.poll(() => this.user.compose(`logs ${service}`), POLL).toContain('Exiting Kafka');
    await docker('wait', this.containerOf(service));
  }

  /** Does what the doctor's steps say, in their order, and nothing else. */
  async followDoctor(steps: readonly string[]): Promise<void> {
    for (const step of steps) {
      if (step.includes('Stop the copy')) await this.user.compose('stop copy');
      if (/each stopped broker with "docker cp"/.test(step)) await this.#saveStoppedBrokers();
      if (step.includes('a new id and')) await this.#recreateCopy();
      if (/: docker /.test(step)) await this.user.follow(step);
    }
    await this.#waitForBoth();
  }

  /** Follows the steps of the manual, for a copy that has failed. */
  async followManual(): Promise<void> {
    const [findOwner = '', stop = '', saveCopy = ''] = readKafkaBlocks(TWINS_SECTION);
    const target = `unset ZKD_CLUSTER; TARGET=--docker=${this.user.name}`;
    expect(await this.page.run(`${target}\n${findOwner}`)).toContain('//original:9092');
    await this.page.run((stop + saveCopy).replaceAll('kafka2', this.containerOf('copy')));
    await this.#recreateCopy();
    await this.#waitForBoth();
  }

  async #saveStoppedBrokers(): Promise<void> {
    const stopped = await this.user.compose('ps --all --services --status exited');
    await this.page.run('mkdir saved');
    for (const service of SERVICES.filter((name) => stopped.includes(name)))
      await this.page.run(`docker cp ${this.containerOf(service)}:${LOG_DIR} saved/${service}`);
  }

  async #recreateCopy(): Promise<void> {
    const { file } = this.user;
    const copy = file.services['copy'];
    const volumes = [copy?.['volumes'], `empty:${LOG_DIR}`].flat();
    file.services['copy'] = { ...copy, environment: { KAFKA_BROKER_ID: String(NEW_ID) }, volumes };
    file.volumes = { empty: {} };
    await this.user.compose('up --detach --no-deps copy');
  }

  async #waitForBoth(): Promise<void> {
    await this.user.zkd(`znode wait /brokers/ids/${NEW_ID}`);
    await this.user.zkd('znode wait /brokers/ids/1');
  }

  /** Returns the messages of a topic that the manual's command prints from a broker's saved folders. */
  async readSaved(service: BrokerService, topic: string): Promise<string[]> {
    const saved = await readdir(this.kafka.folder, { recursive: true });
    if (!saved.includes(`saved/${service}/${topic}-0`)) return [];
    const dump = readKafkaBlocks(TWINS_SECTION).at(-1) ?? '';
    const output = await this.page.run(dump.replace('saved/copy/orders', `saved/${service}/${topic}`));
    return output.match(/(?<= payload: )\S+/g) ?? [];
  }
}
