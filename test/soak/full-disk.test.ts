import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import type { DiskUsage, PurgeResult } from '../../src/operations/disk/index.js';
import { retryUntil } from '../../src/runtime/async/retry-until.js';
import { expectUpFailsOnFullDisk, usePrivateEngine } from '../support/machines/private-engine.js';
import {
  listResources,
  docker,
  expectHumanFailure,
  expectJsonFailure,
  IMAGE,
  createZnode,
  readFrom,
  status,
  succeed,
  up,
  useEnsembles,
  ensembleResources,
  type Member,
} from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const engine = usePrivateEngine();
const ensembles = useEnsembles();
afterEach(() => engine.freeDisk());

it.each([0, 110_000, 130_000, 200_000, 300_000])(
  "up exits with 1 and the engine's message if %i bytes are left, and leaves nothing behind",
  async (free) => {
    await engine.fillDisk('root', free);
    await expectUpFailsOnFullDisk(ensembles.name());
  },
);

it('a backup exits with 1 if the engine has no space to load it, and leaves nothing on the engine', async () => {
  const name = ensembles.name();
  await up(name, '--size', '1', '--client-port', 'auto', '--image', IMAGE, '--heap', '64m');
  const before = await docker('ps', '--all', '--quiet');
  await engine.fillDisk('root');
  const folder = await mkdtemp(join(tmpdir(), 'zkd-backup-'));
  const args = ['cluster', 'backup', '--cluster', name, '--dir', folder, '--json'];
  const failure = expectJsonFailure(await zkd(args), {
    exitCode: 1,
    code: 'failure',
    messageParts: [/no space left on device/],
  });
  expect(failure.details).toMatchObject({ reason: 'disk-full' });
  expect(await readdir(folder)).toEqual([]);
  expect(await docker('ps', '--all', '--quiet')).toBe(before);
  await rm(folder, { recursive: true });
});

it('status and up report a disk that fills up under a running ensemble, and up repairs it without data loss once there is space', async () => {
  const name = ensembles.name();
  const { cluster } = await up(name, '--size', '1', '--image', IMAGE, '--heap', '64m', '--tick-time', '500ms');
  await createZnode(cluster, '/kept', 'before-the-flood');
  await engine.fillDisk('others');
  // This exceeds the space that the transaction log has preallocated, so the server exits.
  const args = ['znode', 'create', '/more', '-', '--connect', cluster.connect, '--timeout', '5s', '--json'];
  const lost = { exitCode: 6, code: 'zookeeper-unavailable', messageParts: ['/more'] };
  expectJsonFailure(await zkd(args, { input: 'x'.repeat(500_000) }), lost);

  const causes = await retryUntil(
    async () => {
      const seen = (await status(name)).causes.filter(({ cause }) =>
        cause.endsWith('no space left on its data volume'),
      );
      return seen.length > 0 ? seen : undefined;
    },
    { timeoutMs: 60_000, intervalMs: 500 },
  );
  expect(causes, JSON.stringify((await status(name)).causes)).toBeDefined();
  const failed = await zkd(['cluster', 'up', name]);
  expectHumanFailure(failed, { exitCode: 7, messageParts: ['no space left on its data volume'] });
  expect(failed.stderr).not.toContain('removed');
  expect(await listResources(name)).toEqual(ensembleResources(name, 1));

  await engine.freeDisk();
  const repaired = await up(name);
  expect(repaired.cluster.members.map(({ containerId }) => containerId)).toEqual(
    cluster.members.map(({ containerId }) => containerId),
  );
  expect(await status(name)).toMatchObject({ healthy: true, causes: [] });
  expect(await readFrom(cluster.members[0] as Member, '/kept')).toBe('before-the-flood');
});

it('df and purge work while a full disk keeps the server in a crash loop, and the server then has all its data', async () => {
  const name = ensembles.name();
  const settings = ['--set', 'snapCount=10', '--set', 'autopurge.purgeInterval=0'];
  const { cluster } = await up(name, '--size', '1', '--image', IMAGE, '--heap', '64m', ...settings);
  await createZnode(cluster, '/kept', 'before-the-flood');
  await createZnode(cluster, '/large', '');
  const setLarge = () =>
    zkd(['znode', 'set', '/large', '-', '--connect', cluster.connect, '--timeout', '5s'], {
      input: 'x'.repeat(300_000),
    });
  for (let count = 0; count < 20; count += 1) expect(await setLarge()).toMatchObject({ exitCode: 0 });
  await engine.fillDisk('others');
  await setLarge();
  const readAdvice = async () => (await zkd(['cluster', 'status', name, '--json'])).stdout;
  await expect.poll(readAdvice, { timeout: 60_000, interval: 500 }).toContain(`zkd cluster purge ${name}`);

  const { members } = await succeed<DiskUsage>(['cluster', 'df', name]);
  expect(members[0]?.disks?.[0]?.freeBytes).toBeLessThan(300_000);
  const { reclaimedBytes } = await succeed<PurgeResult>(['cluster', 'purge', name, '--keep', '2', '--yes']);
  expect(reclaimedBytes).toBeGreaterThan(3_000_000);
  await up(name);
  expect(await readFrom(cluster.members[0] as Member, '/kept')).toBe('before-the-flood');
});
