/** A client of Kafka in one long-lived JVM, with a ledger of the messages that Kafka has acknowledged. */
import { spawn, type ChildProcessByStdio } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { expect } from 'vitest';
import { kafkaJava } from './kafka-java.js';

export const DAY_MS = 86_400_000;
/** The age of all messages. Kafka deletes them at once with its default retention of seven days. */
const MESSAGE_AGE_MS = 10 * DAY_MS;
export const LONG_RETENTION_MS = 30 * DAY_MS;
/** A broker recognises the duplicates of a producer's last five batches. */
const ROUNDS = 4;
export const KAFKA_POLL = { timeout: 90_000, interval: 300 };

export interface Partition {
  /** The id of the leader, or -1. */
  readonly leader: number;
  readonly replicas: readonly number[];
  readonly inSync: readonly number[];
}

const parseIds = (text = ''): number[] => text.split(',').filter(Boolean).map(Number);

/** Its methods must be called one after another. */
export class KafkaClient {
  /** The acknowledged messages of each topic. */
  ledger = new Map<string, readonly string[]>();
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  readonly #responses: AsyncIterator<string, undefined>;

  private constructor(java: string, args: readonly string[]) {
    this.#child = spawn(java, args, { stdio: ['pipe', 'pipe', 'ignore'] });
    this.#responses = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  static async start(bootstrapServers: string): Promise<KafkaClient> {
    const [java, ...options] = await kafkaJava('OFF');
    return new KafkaClient(java, [...options, 'KafkaPrograms$Client', bootstrapServers]);
  }

  close(): void {
    this.#child.kill('SIGKILL');
  }

  async #run(...words: (string | number)[]): Promise<string[]> {
    const command = words.join(' ');
    this.#child.stdin.write(`${command}\n`);
    const { value = 'The client has exited' } = await this.#responses.next();
    const [status, ...result] = value.trim().split(' ');
    if (status !== 'ok') throw new Error(`${command}: ${value}`);
    return result;
  }

  /** Creates a topic. The assignment has the brokers of each partition. */
  async create(topic: string, assignment: readonly number[][], retentionMs = LONG_RETENTION_MS): Promise<void> {
    await this.#run('create', topic, assignment.join(';'), retentionMs);
    this.ledger.set(topic, []);
    await expect.poll(() => this.describe(topic), KAFKA_POLL).toHaveLength(assignment.length);
  }

  /** Deletes a topic, whose messages the ledger then no longer expects. */
  async delete(topic: string): Promise<void> {
    await this.#run('delete', topic);
    this.ledger.delete(topic);
  }

  async addPartition(topic: string, brokers: readonly number[]): Promise<void> {
    const count = (await this.describe(topic)).length + 1;
    await this.#run('grow', topic, count, brokers.join(','));
    await expect.poll(() => this.describe(topic), KAFKA_POLL).toHaveLength(count);
  }

  /** Starts a reassignment, which does not finish while one of the brokers is down. */
  async startMove(topic: string, partition: number, brokers: readonly number[]): Promise<void> {
    await this.#run('move', topic, partition, brokers.join(','));
  }

  async move(topic: string, partition: number, brokers: readonly number[]): Promise<void> {
    await this.startMove(topic, partition, brokers);
    await expect.poll(async () => (await this.describe(topic))[partition]?.replicas, KAFKA_POLL).toEqual(brokers);
  }

  async describe(topic: string): Promise<Partition[]> {
    return (await this.#run('describe', topic)).map((word) => {
      const [leader, replicas, inSync] = word.split('/');
      return { leader: Number(leader), replicas: parseIds(replicas), inSync: parseIds(inSync) };
    });
  }

  async configure(topic: string, key: string, value: string | number): Promise<void> {
    await this.#run('configure', topic, key, value);
  }

  async unset(topic: string, key: string): Promise<void> {
    await this.#run('unset', topic, key);
  }

  /** Sets the retention of the topics that have none of their own. Kafka stores it in ZooKeeper. */
  async setDefaultRetention(retentionMs: number): Promise<void> {
    await this.#run('default', 'log.retention.ms', retentionMs);
  }

  async waitForSetting(topic: string, key: string, value: string | number): Promise<void> {
    await expect.poll(() => this.readSetting(topic, key), KAFKA_POLL).toBe(String(value));
  }

  /** Returns the value that a broker reports for a setting of a topic. */
  async readSetting(topic: string, key: string): Promise<string> {
    return (await this.#run('setting', topic, key)).join(' ');
  }

  /** Commits an offset in the topic's first partition, for a consumer group with the name of the topic. */
  async commit(topic: string, offset: number): Promise<void> {
    await this.#run('commit', topic, offset);
  }

  async readCommitted(topic: string): Promise<number[]> {
    return (await this.#run('committed', topic)).map(Number);
  }

  /** Sends some messages to each partition with `acks=all`, as a new producer. Returns how many were acknowledged. */
  async trySend(topic: string): Promise<number> {
    const acknowledged = await this.#run('send', topic, ROUNDS, Date.now() - MESSAGE_AGE_MS);
    this.ledger.set(topic, [...(this.ledger.get(topic) ?? []), ...acknowledged]);
    return acknowledged.length;
  }

  /** Like `trySend`, but fails unless all messages are acknowledged. Without a topic, it sends to all of the ledger. */
  async send(...topics: string[]): Promise<void> {
    for (const topic of topics.length > 0 ? topics : this.ledger.keys()) {
      const partitions = await this.describe(topic);
      expect(await this.trySend(topic), `acknowledged messages of ${topic}`).toBe(partitions.length * ROUNDS);
    }
  }

  /** Returns the acknowledged messages of a topic that a consumer does not get. */
  async findMissing(topic: string): Promise<string[]> {
    const stored = new Set(await this.#run('read', topic));
    return (this.ledger.get(topic) ?? []).filter((message) => !stored.has(message));
  }

  /** Waits until each partition of these topics has a leader, and all its replicas are in sync. */
  async waitUntilInSync(topics: Iterable<string> = this.ledger.keys()): Promise<void> {
    const isBehind = ({ leader, replicas, inSync }: Partition): boolean =>
      leader === -1 || inSync.length < replicas.length;
    for (const topic of topics)
      await expect.poll(async () => (await this.describe(topic)).filter(isBehind), KAFKA_POLL).toEqual([]);
  }
}
