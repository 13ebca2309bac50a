/** Variables that a script has set for something else, on a real ensemble. */
import { beforeAll, expect, it } from 'vitest';
import { listResources, expectFailure, createZnode, succeed, useEnsembles, type Cluster } from '../support/scenario.js';
import { zkd } from '../support/zkd.js';

const ensembles = useEnsembles();
let cluster: Cluster;
beforeAll(async () => {
  ({ cluster } = await ensembles.share());
  await createZnode(cluster, '/kept', 'blue');
});

const read = async () => (await zkd(['znode', 'get', '/kept', '--cluster', cluster.name])).stdout;

it('a leftover ZKD_CONNECT of another ensemble prevents a removal and a read', async () => {
  const exported = await succeed<Record<string, string>>(['cluster', 'env', cluster.name]);
  const env = { ...exported, ZKD_CLUSTER: 'zkdtest-staging' };
  const conflict = `ZKD_CONNECT points to ensemble "${cluster.name}"`;
  for (const command of ['rm', 'get'])
    await expectFailure(['znode', command, '/kept'], { exitCode: 2, code: 'usage', messageParts: [conflict] }, { env });
  expect(await read()).toBe('blue');
});

it('ZKD_DRY_RUN leaves the data and the ensemble unchanged', async () => {
  const before = await listResources(cluster.name);
  const env = { ZKD_CLUSTER: cluster.name, ZKD_DRY_RUN: 'true' };
  for (const line of [
    'znode set /kept green',
    'znode acl set /kept ip:10.0.0.1:r',
    'znode rm /kept --recursive --yes',
    'cluster rm --force --volumes',
    'cluster down --volumes --force',
  ]) {
    const { exitCode, stderr } = await zkd(line.split(' '), { env });
    expect([line, exitCode, stderr]).toEqual([
      line,
      0,
      expect.stringContaining(`Dry run on ensemble "${cluster.name}"`),
    ]);
  }
  expect(await read()).toBe('blue');
  expect(await listResources(cluster.name)).toEqual(before);
});
