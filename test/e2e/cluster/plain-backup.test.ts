/** A server that was started with plain `docker run` is backed up, and moves into an ensemble of zkd. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { BackupOutcome } from '../../../src/operations/backup/index.js';
import { docker, succeed, useEnsembles, type UpDocument } from '../../support/scenario.js';
import { runPlainServers } from '../../support/scenarios/plain-servers.js';
import { childrenIn, startWriter } from '../../support/scenarios/writer.js';

const ensembles = useEnsembles();

it('a backup of a plain container needs only --connect, and has its acknowledged writes and settings', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'zkd-backup-'));
  ensembles.defer(() => rm(folder, { recursive: true }));
  const variables = ['JVMFLAGS=-Djute.maxbuffer=4194304 -Xmx300m', 'ZOO_CFG_EXTRA=extendedTypesEnabled=true'];
  const { connect, containers } = await runPlainServers(ensembles, 1, ...variables.map((pair) => `--env=${pair}`));
  const writer = await startWriter(connect);
  await expect.poll(() => writer.done.length, { timeout: 60_000 }).toBeGreaterThan(20);
  const acknowledged = writer.done.map((path) => path.slice(1));
  const file = join(folder, 'plain.tar.gz');
  const { backup } = await succeed<BackupOutcome>(['cluster', 'backup', file, '--connect', connect]);
  await writer.end();
  await docker('kill', ...containers);
  expect(backup.znodes).toBeGreaterThan(acknowledged.length);
  expect(backup.zookeeper).toMatch(/^3\./);
  expect(backup.settings).toMatchObject({
    size: 1,
    heapBytes: 300 * 2 ** 20,
    set: { 'jute.maxbuffer': '4194304', extendedTypesEnabled: 'true' },
  });
  const { cluster } = await succeed<UpDocument>(['cluster', 'restore', file, ensembles.name(), '--timeout', '120s']);
  expect(await childrenIn(cluster?.connect ?? '')).toEqual(expect.arrayContaining(acknowledged));
});
