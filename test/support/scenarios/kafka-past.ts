/** Gives a Kafka with three brokers a random past, and random changes after a backup of its ZooKeeper. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, vi } from 'vitest';
import { DAY_MS, KAFKA_POLL, LONG_RETENTION_MS } from '../clients/kafka-client.js';
import type { Kafka } from '../clients/kafka.js';
import type { Random } from '../zab/random.js';

const BROKERS = [1, 2, 3];

/** The seed fixes the events, but not their timing. They are listed in `events.log` in Kafka's folder. */
export class KafkaPast {
  /** The retentions that were set after the backup. */
  readonly laterRetentions = new Map<string, number>();
  committedOffset = 0;
  readonly #kafka: Kafka;
  readonly #random: Random;

  constructor(kafka: Kafka, random: Random) {
    this.#kafka = kafka;
    this.#random = random;
  }

  async runUntilBackup(): Promise<void> {
    const { client } = this.#kafka;
    await client.create('orders', this.#assign(3));
    await client.create('events', this.#assign(1 + this.#random.below(3)));
    await client.send();
    await client.create('audit', this.#assign(1), DAY_MS);
    if (this.#random.chance(0.5)) await this.#commit();
    if (this.#random.chance(0.5)) await this.#moveReplica();
    if (this.#random.chance(0.3)) await this.#restartLeader();
  }

  /** Ends with all brokers stopped, one of which lags behind. */
  async runAfterBackup(): Promise<void> {
    this.#record('backup');
    await this.#raiseRetention();
    const always = [
      () => this.#moveReplica(),
      () => this.#restartLeader(),
      () => this.#createTopic(),
      () => this.#commit(),
    ];
    const sometimes = [() => this.#moveReplica(), () => this.#addPartition(), () => this.#recreateTopic()];
    const changes = [...always, ...sometimes.filter(() => this.#random.chance(0.5))];
    for (const change of this.#random.sample(changes, changes.length)) {
      await change();
      await this.#kafka.client.send();
    }
    await this.#leaveBrokerBehind();
    const signal = this.#random.pick(['SIGTERM', 'SIGKILL'] as const);
    this.#record(`${signal} for all brokers`);
    await this.#kafka.stop(signal);
  }

  #record(event: string): void {
    appendFileSync(join(this.#kafka.folder, 'events.log'), `${event}\n`);
  }

  #assign(partitions: number): number[][] {
    return Array.from({ length: partitions }, () => this.#random.sample(BROKERS, 2));
  }

  async #raiseRetention(): Promise<void> {
    const { client } = this.#kafka;
    await client.configure('audit', 'retention.ms', LONG_RETENTION_MS);
    this.laterRetentions.set('audit', LONG_RETENTION_MS);
    await expect.poll(() => client.readSetting('audit', 'retention.ms'), KAFKA_POLL).toBe(String(LONG_RETENTION_MS));
  }

  async #commit(): Promise<void> {
    this.committedOffset += 1;
    this.#record(`commit offset ${this.committedOffset}`);
    await this.#kafka.client.commit('orders', this.committedOffset);
  }

  /** Moves a partition off its preferred leader. */
  async #moveReplica(): Promise<void> {
    const partitions = await this.#kafka.client.describe('orders');
    const partition = this.#random.below(partitions.length);
    const others = BROKERS.filter((id) => id !== partitions[partition]?.replicas[0]);
    const brokers = this.#random.sample(others, 2);
    this.#record(`move orders-${partition} to ${brokers.join()}`);
    await this.#kafka.client.move('orders', partition, brokers);
  }

  async #restartLeader(): Promise<void> {
    const { client } = this.#kafka;
    const { leader } = this.#random.pick(await client.describe('orders'));
    this.#record(`restart broker ${leader}`);
    await client.waitUntilInSync();
    await this.#kafka.broker(leader).stop();
    await client.send('orders');
    await this.#kafka.start();
    await client.waitUntilInSync();
  }

  async #createTopic(topic = 'later'): Promise<void> {
    const assignment = this.#assign(1 + this.#random.below(2));
    this.#record(`create ${topic} on ${assignment.join(' ')}`);
    // Kafka rejects the name of a topic until its deletion has finished.
    await vi.waitFor(() => this.#kafka.client.create(topic, assignment), KAFKA_POLL);
    this.laterRetentions.set(topic, LONG_RETENTION_MS);
  }

  async #recreateTopic(): Promise<void> {
    this.#record('delete events');
    await this.#kafka.client.delete('events');
    await this.#createTopic('events');
  }

  async #addPartition(): Promise<void> {
    const brokers = this.#random.sample(BROKERS, 2);
    this.#record(`add a partition of orders on ${brokers.join()}`);
    await this.#kafka.client.addPartition('orders', brokers);
  }

  /** Stops a preferred leader. Half of the time, a reassignment follows that has to wait for that broker. */
  async #leaveBrokerBehind(): Promise<void> {
    const { client } = this.#kafka;
    const partitions = await client.describe('orders');
    const partition = this.#random.pick([...partitions.keys()]);
    const [id = 1] = partitions[partition]?.replicas ?? [];
    this.#record(`stop broker ${id}`);
    await client.waitUntilInSync();
    await this.#kafka.broker(id).stop();
    if (this.#random.chance(0.5)) {
      // Kafka accepts a stopped broker only if it is a replica already.
      const brokers = [id, ...BROKERS.filter((other) => !partitions[partition]?.replicas.includes(other))];
      this.#record(`start to move orders-${partition} to ${brokers.join()}`);
      await client.startMove('orders', partition, brokers);
    }
    await client.send();
  }
}
