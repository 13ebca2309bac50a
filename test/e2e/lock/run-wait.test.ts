/** What `lock run --wait` does before it gets the lock. */
import { fileURLToPath } from 'node:url';
import { beforeAll, expect, it } from 'vitest';
import { docker, useEnsembles, type Cluster } from '../../support/scenario.js';
import { resultOf, startZkd, zkd, type ZkdOptions } from '../../support/zkd.js';

const ZKD = fileURLToPath(new URL('../../../bin/run.js', import.meta.url));

const ensembles = useEnsembles();
let cluster: Cluster;
let options: ZkdOptions;
beforeAll(async () => {
  ({ cluster } = await ensembles.share(1));
  options = { env: { ZKD_CONNECT: cluster.connect } };
});

it('a job that starts while ZooKeeper is frozen runs after the outage', async () => {
  const containers = cluster.members.map(({ container }) => container);
  await docker('pause', ...containers);
  const job = startZkd(['lock', 'run', '/frozen', '--wait', '2m', '--', 'echo', 'ran'], options);
  let messages = '';
  job.stderr.on('data', (chunk: Buffer) => (messages += chunk.toString()));
  try {
    await expect.poll(() => messages, { timeout: 60_000 }).toContain('Cannot connect');
  } finally {
    await docker('unpause', ...containers);
  }
  expect(resultOf(await job)).toMatchObject({ exitCode: 0, stdout: 'ran' });
});

it('a nested job says that its parent holds the lock', async () => {
  const nested = [process.execPath, ZKD, 'lock', 'run', '/nested', '--wait', '100ms', '--', 'true'];
  const { exitCode, stderr } = await zkd(['lock', 'run', '/nested', '--', ...nested], options);
  expect(exitCode).toBe(7);
  expect(stderr).toContain('is held by the zkd command that started this one');
});
