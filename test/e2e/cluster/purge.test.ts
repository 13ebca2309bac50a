/** Purges the files of a real server, and checks that zkd can still tell a purge from a deletion. */
import { expect, it } from 'vitest';
import type { DiskUsage, PurgeResult } from '../../../src/operations/disk/index.js';
import {
  docker,
  fetchStatus,
  IMAGE,
  SMALL_LOGS,
  succeed,
  up,
  useEnsembles,
  WITHOUT_SYNC,
} from '../../support/scenario.js';
import { zkd } from '../../support/zkd.js';

const ensembles = useEnsembles();
const SETTINGS = [
  '--set',
  'snapCount=10',
  '--set',
  'autopurge.purgeInterval=0',
  '--set',
  'autopurge.snapRetainCount=3',
  ...WITHOUT_SYNC,
  ...SMALL_LOGS,
];
const ZNODES = 60;

it('a purged server restarts with all its data, and a later deletion is still detected', async () => {
  const name = ensembles.name();
  const container = `zkd-${name}-1`;
  const inMember = (script: string) => docker('exec', container, 'sh', '-c', script);
  const purge = (...flags: string[]) => succeed<PurgeResult>(['cluster', 'purge', name, '--yes', ...flags]);
  await up(name, '--size', '1', '--image', IMAGE, '--client-port', 'auto', '--heap', '64m', ...SETTINGS);
  const input = Array.from({ length: ZNODES }, (_, index) => `create /n${index} data\n`).join('');
  expect(await zkd(['znode', 'shell', '--cluster', name], { input })).toMatchObject({ exitCode: 0 });

  const [usage] = (await succeed<DiskUsage>(['cluster', 'df', name])).members;
  expect(usage?.logs?.usedBytes).toBeLessThan((usage?.logs?.sizeBytes ?? 0) / 10);
  const readFolderTimes = () => inMember('stat -c %y /data/version-2 /datalog/version-2');
  const folderTimes = await readFolderTimes();
  expect(await purge()).toMatchObject({ changed: true, reclaimedBytes: usage?.reclaimableBytes });
  expect(await readFolderTimes()).toBe(folderTimes);
  expect((await fetchStatus(name)).causes).toEqual([]);

  await succeed(['cluster', 'stop', name]);
  expect(await purge('--keep', '2')).toMatchObject({ changed: true });
  await succeed(['cluster', 'start', name]);
  const { children } = await succeed<{ children: string[] }>(['znode', 'ls', '/', '--cluster', name]);
  expect(children).toHaveLength(ZNODES + 1);

  await inMember('rm /data/version-2/snapshot.*');
  expect(await zkd(['cluster', 'purge', name, '--yes'])).toMatchObject({ exitCode: 12 });
  // The test write of `status` could cause a new snapshot, because snapCount is so low.
  expect(await zkd(['cluster', 'stop', name])).toMatchObject({ exitCode: 12 });
});
