/** A real Kafka in ZooKeeper mode for the current test. A file that uses it needs the tag `kafka`. */
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import { freePort } from '../free-port.js';
import { Broker } from './kafka-broker.js';
import { KAFKA_POLL, KafkaClient } from './kafka-client.js';

const RESULTS = fileURLToPath(new URL('../../../test-results/kafka', import.meta.url));

export class Kafka {
  /** A temporary folder, in which the folders `kafka1`, `kafka2` and so on stand for the brokers' hosts. */
  readonly folder: string;
  readonly brokers: readonly Broker[];
  readonly client: KafkaClient;

  constructor(folder: string, brokers: readonly Broker[], client: KafkaClient) {
    this.folder = folder;
    this.brokers = brokers;
    this.client = client;
  }

  broker(id: number): Broker {
    return this.brokers[id - 1] ?? expect.unreachable(`There is no broker ${id}`);
  }

  /** Sets the lines of server.properties for the next start. They must include `zookeeper.connect`. */
  async configure(lines: readonly string[]): Promise<void> {
    for (const broker of this.brokers) await broker.configure(lines);
  }

  /** Starts the brokers that do not run. */
  async start(): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.start()));
  }

  async stop(signal?: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    await Promise.all(this.brokers.map((broker) => broker.stop(signal)));
  }

  /** Restarts all brokers, so that they serve only what is on their disks, and then checks the ledger. */
  async expectLedgerAfterRestart(): Promise<void> {
    await this.stop();
    await this.start();
    await this.client.waitUntilInSync();
    for (const topic of this.client.ledger.keys())
      await expect.poll(() => this.client.findMissing(topic), { ...KAFKA_POLL, timeout: 30_000 }).toEqual([]);
  }

  /** Copies the data of the stopped brokers and the ledger. Returns a function that puts both back. */
  async saveState(): Promise<() => Promise<void>> {
    const ledger = new Map(this.client.ledger);
    const options = { recursive: true, preserveTimestamps: true };
    for (const { dataFolder } of this.brokers) await cp(dataFolder, `${dataFolder}.saved`, options);
    return async () => {
      this.client.ledger = new Map(ledger);
      for (const { dataFolder } of this.brokers) {
        await rm(dataFolder, { recursive: true });
        await cp(`${dataFolder}.saved`, dataFolder, options);
      }
    };
  }
}

/**
 * Prepares brokers with the ids from 1 to `size`, but neither configures nor starts them. They end with the test. If
 * it fails, their logs and data are kept in `test-results/kafka`.
 */
export async function createKafka(size: number): Promise<Kafka> {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-kafka-'));
  const ports = new Set<number>();
  while (ports.size < size) ports.add(await freePort());
  const brokers = [...ports].map((port, index) => new Broker(index + 1, port, join(folder, `kafka${index + 1}`)));
  const client = await KafkaClient.start(brokers.map(({ address }) => address).join(','));
  const kafka = new Kafka(folder, brokers, client);
  onTestFinished(async ({ task }) => {
    client.close();
    await kafka.stop('SIGKILL');
    const results = join(RESULTS, task.name.replace(/\W+/g, '-').slice(0, 100));
    if (task.result?.state === 'fail') await cp(folder, results, { recursive: true });
    await rm(folder, { recursive: true });
  });
  return kafka;
}

/** Starts brokers with this value of `zookeeper.connect`, and these lines of server.properties. */
export async function startKafka(size: number, connect: string, lines: readonly string[] = []): Promise<Kafka> {
  const kafka = await createKafka(size);
  await kafka.configure([`zookeeper.connect=${connect}`, ...lines]);
  await kafka.start();
  return kafka;
}
