/** The short form of test/soak/kafka-restore.test.ts. */
// @module-tag kafka
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { DAY_MS, LONG_RETENTION_MS } from '../../support/clients/kafka-client.js';
import { listFatalMatches } from '../../support/logs/samples.js';
import { useEnsembles } from '../../support/scenario.js';
import { startKafkaSite } from '../../support/scenarios/kafka-site.js';

const ensembles = useEnsembles();
const TIMEOUT_MS = 400_000;

it("the manual's steps keep Kafka's messages after all volumes were lost", { timeout: TIMEOUT_MS }, async () => {
  const { kafka, page } = await startKafkaSite(ensembles, 2, '/kafka');
  const { client } = kafka;
  await client.create('orders', [
    [1, 2],
    [1, 2],
  ]);
  await client.create('audit', [[2]], DAY_MS);
  await client.create('accounts', [[2]], DAY_MS);
  await page.backUp();
  expect(listFatalMatches(await readFile(join(kafka.broker(1).folder, 'server.log'), 'utf8'))).toEqual([]);

  await client.send('orders');
  await client.move('orders', 1, [2]);
  await client.configure('audit', 'retention.ms', LONG_RETENTION_MS);
  await client.configure('accounts', 'cleanup.policy', 'compact');
  await client.create('later', [[1, 2]]);
  await client.commit('orders', 3);
  await kafka.broker(1).stop();
  await client.send();
  await expect(page.follow('3. Correct the metadata')).rejects.toThrow(/A broker is using \S+kafka2/);

  await kafka.stop('SIGKILL');
  await page.follow('If all volumes were lost');
  await page.follow('3. Correct the metadata');
  await kafka.start();

  await client.waitUntilInSync();
  await client.send();
  expect(await page.releaseExpectingHolds()).toEqual(['accounts', 'audit', 'later']);
  await client.waitForSetting('orders', 'retention.ms', LONG_RETENTION_MS);
  await kafka.expectLedgerAfterRestart();
  expect(await client.readCommitted('orders')).toEqual([3]);
});
