/** Runs the doctor's advice for a damaged member of external servers, and reads them without a quorum. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import type { BackupOutcome } from '../../src/operations/backup/index.js';
import { deployZooKeeper, startKubernetes } from '../support/machines/kubernetes/index.js';
import { docker, run, succeed, useEnsembles, type UpDocument } from '../support/scenario.js';
import { Operator } from '../support/scenarios/outage.js';
import { readDoctorFindings, runPlainServers } from '../support/scenarios/plain-servers.js';
import { childrenIn } from '../support/scenarios/writer.js';
import type { ZkdOptions } from '../support/zkd.js';

const ensembles = useEnsembles();
const DAMAGE = 'for log in "$0"/version-2/log.*; do dd if=/dev/zero of=$log bs=16 count=1 conv=notrunc; done';

async function readSteps(target: readonly string[], options?: ZkdOptions): Promise<string> {
  const { document } = await run(['doctor', ...target, '--timeout=60s'], options);
  return (document as { conclusion: { nextSteps: string[] } }).conclusion.nextSteps.join('\n');
}

it('a container gets the data of the quorum, and stopped containers can still be backed up', async () => {
  const { connect, containers } = await runPlainServers(
    ensembles,
    3,
    '--env=ZOO_ADMINSERVER_ENABLED=false',
    '--env=ZOO_SYNC_LIMIT=10',
  );
  const [first = '', second = '', third = ''] = containers;
  const target = [`--connect=${connect}`];
  const crash = async (container: string): Promise<void> => {
    await docker('exec', container, 'bash', '-c', DAMAGE, '/datalog');
    await docker('restart', '--time=0', container);
    await docker('wait', container);
  };
  await succeed(['znode', 'create', '/kept', ...target]);
  await crash(first);
  // The steps end with a note if the engine has unused volumes of another ZooKeeper.
  const commands = (await readSteps(target)).match(/^docker .*/gm) ?? [];
  await execa('sh', ['-ec', commands.join('\n')]);
  await succeed(['cluster', 'wait', ...target, '--timeout=100s']);
  expect(await docker('exec', first, 'bash', '-c', 'ls /datalog/damaged-*')).toMatch(/^log\./);

  await Promise.all([crash(first), crash(second)]);
  await docker('exec', third, 'sh', '-c', 'cd /datalog; mv version-2 moved; ln -s moved version-2');
  await docker('kill', third);
  const { copies } = await readDoctorFindings([...target, '--timeout=60s']);
  expect(copies).toMatch(new RegExp(`^fail: .*most complete copy .* on ${third} . zkd cluster rescue`));

  const folder = mkdtempSync(join(tmpdir(), 'zkd-unconfirmed-'));
  ensembles.defer(async () => rmSync(folder, { recursive: true }));
  const { file } = await succeed<BackupOutcome>([
    'cluster',
    'backup',
    '--dir',
    folder,
    '--allow-unconfirmed',
    ...target,
  ]);
  const { cluster } = await succeed<UpDocument>([
    'cluster',
    'restore',
    file ?? '',
    ensembles.name(),
    '--size=1',
    '--timeout=120s',
  ]);
  expect(await childrenIn(cluster?.connect ?? '')).toContain('kept');
}, 600_000);

it('a pod in a crash loop gets the data of the quorum', { tags: ['kubernetes'], timeout: 900_000 }, async () => {
  const node = await startKubernetes(ensembles);
  const zooKeeper = await deployZooKeeper(node, { namespace: 'damaged', size: 3 });
  const [pod = ''] = zooKeeper.pods;
  const target = [`--kube=damaged/${zooKeeper.name}`];
  const options = { env: node.env };
  const inPod = (script: string) =>
    node.kubectl('exec', '--namespace=damaged', pod, '--', 'bash', '-c', script, zooKeeper.dataFolder);
  await succeed(['znode', 'create', '/kept', ...target, '--timeout=60s'], options);
  await inPod(DAMAGE);
  await node.kubectl('delete', '--namespace=damaged', 'pod', pod);
  let steps = '';
  await expect
    .poll(async () => (steps = await readSteps(target, options)), { timeout: 240_000 })
    .toContain('helper-pod');
  await new Operator(target, node.env).runInShell(steps.split('\n'));
  await zooKeeper.waitUntilServing();
  expect(await inPod('ls "$0"/damaged-*')).toContain('log.');
});
