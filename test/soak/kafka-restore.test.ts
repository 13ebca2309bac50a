/**
 * Follows the steps of docs/kafka.md under real brokers. A ledger has the acknowledged messages. ZKD_SEED sets the
 * first of the ten rounds, and `-t 'round 7 '` selects one. The files of a failed one are in `test-results/kafka`.
 */
// @module-tag kafka
import { afterEach, describe, expect, it } from 'vitest';
import { DAY_MS, KAFKA_POLL, LONG_RETENTION_MS } from '../support/clients/kafka-client.js';
import type { Kafka } from '../support/clients/kafka.js';
import { succeed, up, useEnsembles } from '../support/scenario.js';
import { readKafkaBlocks, type KafkaPage } from '../support/scenarios/kafka-page.js';
import { KafkaPast } from '../support/scenarios/kafka-past.js';
import { startKafkaSite } from '../support/scenarios/kafka-site.js';
import { Random } from '../support/zab/random.js';

const SEED_COUNT = 10;
const seedSetting = process.env['ZKD_SEED'] ?? '1';
const firstSeed = seedSetting === 'random' ? Date.now() % 1e9 : Number(seedSetting);

const ensembles = useEnsembles();
afterEach(() => ensembles.removeAll());

/** Starts one broker ahead of the others, so that it becomes the controller while other replicas are offline. */
async function startBrokers(kafka: Kafka, firstId: number): Promise<void> {
  await kafka.broker(firstId).start();
  await kafka.start();
  await kafka.client.waitUntilInSync();
}

/** Follows step 3, in which the operator knows that only reused-0 has a leftover folder. */
async function correctDespiteLeftover(page: KafkaPage): Promise<void> {
  const output = await page.follow('3. Correct the metadata').catch(String);
  const disputed = /--trust-folders (\S+)/.exec(output)?.[1]?.split(',') ?? [];
  expect(disputed, output).toContain('reused-0');
  const flags = disputed.map((name) => `--trust-${name === 'reused-0' ? 'zookeeper' : 'folders'} ${name}`);
  // Without ids, a topic that was created again with fewer partitions seems to have lost the others.
  await page.follow('3. Correct the metadata', `--allow-empty ${flags.join(' ')}`);
}

describe("the manual's steps keep every acknowledged message, with and without the previous data,", () => {
  for (let seed = firstSeed; seed < firstSeed + SEED_COUNT; seed += 1)
    it(`in round ${seed} of a random past`, async () => {
      const random = new Random(seed);
      const hasLeftover = seed % 3 === 0;
      // Up to this version, the folders have no topic ids that would reveal a leftover.
      const settings = hasLeftover ? ['inter.broker.protocol.version=2.7'] : [];
      const { kafka, page } = await startKafkaSite(ensembles, 3, seed % 2 === 0 ? '/apps/kafka' : '', settings);
      const { client } = kafka;
      const past = new KafkaPast(kafka, random);
      if (hasLeftover) await past.leaveFolderBehind();
      await past.runUntilBackup();
      await page.backUp();
      await past.runAfterBackup();
      const resetBrokers = await kafka.saveState();

      const recover = async (situation: string): Promise<void> => {
        await page.follow(situation);
        await (hasLeftover ? correctDespiteLeftover(page) : page.follow('3. Correct the metadata'));
        await startBrokers(kafka, 1 + random.below(3));
        await client.send();
      };
      const release = async (): Promise<void> => {
        expect(await page.follow('5. Let Kafka delete again')).toMatch(/No topic is on hold\.$/);
        await kafka.expectLedgerAfterRestart();
        expect(await client.readCommitted('orders')).toEqual([past.committedOffset]);
        for (const topic of client.ledger.keys())
          await client.waitForSetting(topic, 'retention.ms', topic === 'accounts' ? DAY_MS : LONG_RETENTION_MS);
      };
      await page.waitUntilUnregistered();
      await recover('If the previous data is at hand');
      // The folders cannot confirm the policy of a topic before its first compaction.
      await page.correctSettings(new Map([['accounts', 'cleanup.policy=compact']]));
      await release();
      await kafka.stop('SIGKILL');
      await resetBrokers();

      await recover('If all volumes were lost');
      const preferredLeaders = (await client.describe('later')).map(({ replicas }) => replicas[0]);
      expect(new Set(preferredLeaders).size).toBeGreaterThan(1);
      const held = await page.releaseExpectingHolds();
      expect(held).toEqual(expect.arrayContaining(['accounts', 'audit', 'later']));
      expect(held).not.toContain('orders');
      expect(held.includes('metrics')).toBe(past.hasRaisedDefault);
      if (past.hasRaisedDefault) await client.setDefaultRetention(LONG_RETENTION_MS);
      await page.correctSettings(past.laterSettings);
      await release();
    });
});

/** Moves a partition off broker 1 and raises a retention after the backup. Then stops the brokers. */
async function prepareLoss(): ReturnType<typeof startKafkaSite> {
  const site = await startKafkaSite(ensembles, 2, '/kafka');
  const { client } = site.kafka;
  await client.create('orders', [[1, 2]]);
  await client.create('audit', [[2]], DAY_MS);
  await site.page.backUp();
  await client.configure('audit', 'retention.ms', LONG_RETENTION_MS);
  await client.move('orders', 0, [2]);
  await client.send();
  await site.kafka.stop();
  return site;
}

it('without the corrections, Kafka deletes acknowledged messages after a restore', async () => {
  const { kafka, page } = await prepareLoss();
  await page.follow('If all volumes were lost');
  await startBrokers(kafka, 1);
  for (const [topic, messages] of kafka.client.ledger)
    await expect.poll(() => kafka.client.findMissing(topic), KAFKA_POLL).toEqual(messages);
});

it('the steps keep every acknowledged message without any backup', async () => {
  const { kafka, page, name, settings } = await prepareLoss();
  await succeed(['cluster', 'down', name, '--volumes', '--yes']);
  await up(name, ...settings);
  await succeed(['znode', 'create', '/kafka', '--cluster', name]);
  await page.follow('3. Correct the metadata', '--set-cluster-id');
  await startBrokers(kafka, 1);
  await kafka.client.send();
  await kafka.expectLedgerAfterRestart();
});

it('the steps keep every acknowledged message after the restore of a removed /brokers/topics', async () => {
  const { kafka, page, name } = await prepareLoss();
  await succeed(['znode', 'rm', '/kafka/brokers/topics', '--recursive', '--yes', '--cluster', name]);
  await page.follow('If one tree is damaged');
  await page.follow('3. Correct the metadata');
  await startBrokers(kafka, 1);
  await kafka.client.send();
  await page.follow('5. Let Kafka delete again');
  await kafka.expectLedgerAfterRestart();
});

it("the steps keep a group's offset if the brokers allow unclean elections, and a lagging one starts first", async () => {
  const { kafka, page } = await startKafkaSite(ensembles, 2, '', ['unclean.leader.election.enable=true']);
  const { client } = kafka;
  await client.create('orders', [[1, 2]]);
  await client.commit('orders', 1);
  await page.backUp();
  await kafka.broker(1).stop();
  await client.commit('orders', 2);
  await kafka.stop();
  await page.follow('If all volumes were lost');
  await page.follow('3. Correct the metadata');
  await startBrokers(kafka, 1);
  expect(await client.readCommitted('orders')).toEqual([2]);
});

it("the restore of a topic's removed settings keeps its messages", async () => {
  const { kafka, page, name } = await startKafkaSite(ensembles, 1, '');
  await kafka.client.create('orders', [[1]]);
  await page.backUp();
  await kafka.client.send();
  await succeed(['znode', 'rm', '/config/topics/orders', '--force', '--cluster', name]);
  await expect(page.follow('Restore one tree')).rejects.toMatchObject({ exitCode: 12 });
  await page.run(`${readKafkaBlocks('Restore one tree').join('').trimEnd()} --force`);
  await kafka.expectLedgerAfterRestart();
});
