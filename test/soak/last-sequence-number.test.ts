/** A lock on a real server whose counter reaches the last sequence number. Short forms: `sequence-numbers.test.ts`. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LAST_SEQUENCE, openSession, parseConnectString } from '../../src/zookeeper/index.js';
import { snapshotOf, writeFolder } from '../support/data-files.js';
import { IMAGE, status, succeed, useEnsembles } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();

it('a lock is rejected at the last sequence number, and works again after the suggested removal', async () => {
  const name = ensembles.name();
  const folder = await mkdtemp(join(tmpdir(), 'zkdtest-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFolder(folder, { 'version-2/snapshot.0': snapshotOf('', { nextSequence: LAST_SEQUENCE }) });
  const source = ['--from-dir', folder, '--from-dir', folder];
  const settings = ['--size', '1', '--client-port', 'auto', '--image', IMAGE];
  await succeed(['cluster', 'restore', ...source, '--cluster', name, ...settings]);
  const { connect } = (await status(name)).cluster;
  const options = { env: { ZKD_CONNECT: connect } };

  const other = await openSession({ servers: parseConnectString(connect).servers });
  onTestFinished(() => other.close());
  const enqueue = (): Promise<string> =>
    other.create(`/app/_c_${crypto.randomUUID()}-lock-`, Buffer.alloc(0), { mode: 'ephemeral-sequential' });
  const tied = [await enqueue(), await enqueue()];
  expect(tied.map((node) => Number(node.slice(-10)))).toEqual([LAST_SEQUENCE, LAST_SEQUENCE]);

  const lockRun = ['lock', 'run', '/app', '--', 'echo', 'RUNS'];
  const rejected = await zkd(lockRun, options);
  expect(rejected).toMatchObject({ exitCode: 4, stdout: '' });
  expect(rejected.stderr).toContain('zkd znode rm /app');
  expect((await zkd(['doctor', '--deep'], options)).stdout).toMatch(/fail +counters .* left in .*\/app:/);
  expect((await zkd(['znode', 'rm', '/app'], options)).exitCode).toBe(4);

  await other.close();
  await succeed(['znode', 'rm', '/app'], options);
  expect(await zkd(lockRun, options)).toMatchObject({ exitCode: 0, stdout: 'RUNS' });
});
