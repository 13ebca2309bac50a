/** Gives a Kafka with three brokers a random past, and random changes after a backup of its ZooKeeper. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { vi } from 'vitest';
import { DAY_MS, KAFKA_POLL, LONG_RETENTION_MS } from '../clients/kafka-client.js';
import type { Kafka } from '../clients/kafka.js';
import type { Random } from '../zab/random.js';

const BROKERS = [1, 2, 3];

/** The seed fixes the events, but not their timing. They are listed in `events.log` in Kafka's folder. */
export class KafkaPast {
  /** The KEY=VALUE that each topic got after the backup. */
  readonly laterSettings = new Map<string, string>();
  /** Whether the topic "metrics" exists, which relies on a default retention that was raised after the backup. */
  hasRaisedDefault = false;
  committedOffset = 0;
  readonly #kafka: Kafka;
  readonly #random: Random;

  constructor(kafka: Kafka, random: Random) {
    this.#kafka = kafka;
    this.#random = random;
  }

  /** Leaves a long folder of reused-0 on one broker, and creates that topic again on the others. */
  async leaveFolderBehind(): Promise<void> {
    const { client } = this.#kafka;
    const [stopped = 1, first = 2, second = 3] = this.#random.sample(BROKERS, 3);
    this.#record(`leave reused-0 on broker ${stopped}`);
    await client.create('reused', [[first, stopped]]);
    await client.send(...Array.from({ length: 15 }, () => 'reused'));
    await this.#kafka.broker(stopped).stop();
    await client.move('reused', 0, [first]);
    await client.delete('reused');
    await vi.waitFor(() => client.create('reused', [[first, second]]), KAFKA_POLL);
    await this.#kafka.start();
  }

  async runUntilBackup(): Promise<void> {
    const { client } = this.#kafka;
    await client.create('orders', this.#assign(3));
    await client.create('events', this.#assign(1 + this.#random.below(3)));
    await client.send();
    await client.create('audit', this.#assign(1), DAY_MS);
    await client.create('accounts', this.#assign(1), DAY_MS);
    this.hasRaisedDefault = this.#random.chance(0.5);
    if (this.hasRaisedDefault) {
      await client.create('metrics', this.#assign(1));
      await client.unset('metrics', 'retention.ms');
    }
    if (this.#random.chance(0.5)) await this.#commit();
    if (this.#random.chance(0.5)) await this.#moveReplica();
    if (this.#random.chance(0.3)) await this.#restartLeader();
  }

  /** Ends with all brokers stopped, one of which lags behind. */
  async runAfterBackup(): Promise<void> {
    this.#record('backup');
    await this.#configure('audit', 'retention.ms', LONG_RETENTION_MS);
    await this.#configure('accounts', 'cleanup.policy', 'compact');
    if (this.hasRaisedDefault) await this.#raiseDefault();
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

  async #configure(topic: string, key: string, value: string | number): Promise<void> {
    const { client } = this.#kafka;
    await client.configure(topic, key, value);
    this.laterSettings.set(topic, `${key}=${value}`);
    await client.waitForSetting(topic, key, value);
  }

  async #raiseDefault(): Promise<void> {
    const { client } = this.#kafka;
    this.#record('raise the default retention');
    await client.setDefaultRetention(LONG_RETENTION_MS);
    await client.waitForSetting('metrics', 'retention.ms', LONG_RETENTION_MS);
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
    // With two partitions on the same brokers, one broker need not lead the whole topic.
    assignment.push(...assignment.slice(0, 1));
    this.#record(`create ${topic} on ${assignment.join(' ')}`);
    // Kafka rejects the name of a topic until its deletion has finished.
    await vi.waitFor(() => this.#kafka.client.create(topic, assignment), KAFKA_POLL);
    this.laterSettings.set(topic, `retention.ms=${LONG_RETENTION_MS}`);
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
