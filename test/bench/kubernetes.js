// Compares `cluster status`, `cluster backup` and `cluster rescue` with kubectl, on a Kubernetes node in a container.
// The backups run without an engine, so zkd checks the files itself. This requires root.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadTypeScript } from '../support/machines/load-typescript.js';
import { fill } from './backup.js';
import { PREFIX } from './leftovers.js';
import { compare, compareSeveral, median, peakMegabytes, timeProcess } from './measure.js';
import { compareRescue, rescueOptions } from './rescue.js';

/** Calls `work` with a ZooKeeper in the namespace `prod`. run.js removes the node, and ends the forward. */
async function onKubernetes(options, work) {
  const { deployZooKeeper, forwardPort, startKubernetes } = await loadTypeScript('kubernetes/index');
  const resources = { name: () => PREFIX, defer: () => undefined };
  const node = await startKubernetes(resources);
  const { pods, dataFolder } = await deployZooKeeper(node, { namespace: 'prod', ...options });
  const [pod] = pods;
  const folder = mkdtempSync(join(tmpdir(), 'kubernetes.'));
  const env = { ...node.env, DOCKER_HOST: `unix://${folder}/missing.sock`, ZKD_CLUSTER: '', CI: '' };
  const address = await forwardPort(node, { namespace: 'prod', pod }, resources);
  return work({ node, pods, pod, dataFolder, address, folder, env });
}

export function kubernetesBenches({ rounds, nodes, zkdScript }) {
  const count = nodes(100_000);
  const rescued = nodes(10_000);
  const zkdArgs = (...args) => [zkdScript, 'cluster', ...args, '--kube', 'prod/zk-zookeeper', '--quiet'];
  const backupArgs = (folder) => zkdArgs('backup', join(folder, 'zk.tar.gz'));

  const compareStatus = ({ pod, env }) =>
    compare({
      name: 'cluster status --kube',
      baseline: 'kubectl exec POD -- true',
      rounds: rounds(10),
      goal: 6,
      measureBaseline: () => timeProcess('kubectl', ['exec', '--namespace=prod', pod, '--', 'true'], env),
      measureSubject: () => timeProcess(process.execPath, zkdArgs('status'), env),
    });

  const compareBackup = ({ pod, dataFolder, folder, env }) =>
    compare({
      name: `cluster backup --kube, ${count} znodes`,
      baseline: 'kubectl cp of the data folder',
      rounds: rounds(5),
      goal: 0.5,
      measureBaseline() {
        const copy = join(folder, 'copy');
        rmSync(copy, { recursive: true, force: true });
        return timeProcess('kubectl', ['cp', `prod/${pod}:${dataFolder}`, copy], env);
      },
      measureSubject: () => timeProcess(process.execPath, backupArgs(folder), env),
    });

  async function measurePeak({ folder, env }) {
    const peaks = [];
    while (peaks.length < rounds(3)) peaks.push(await peakMegabytes(folder, backupArgs(folder), env));
    return median(peaks);
  }

  return {
    kubernetes: () =>
      onKubernetes({ heapMb: 256 }, async (zooKeeper) => {
        const status = await compareStatus(zooKeeper);
        await fill(zooKeeper.address, count);
        return [status, await compareBackup(zooKeeper)];
      }),
    'kubernetes-rescue': () =>
      onKubernetes(rescueOptions(rescued), (zooKeeper) => compareRescue(zooKeeper, { nodes: rescued, zkdArgs })),
    'kubernetes-memory': () =>
      onKubernetes({ size: 1, heapMb: 1536 }, async (zooKeeper) => {
        const tenth = Math.ceil(nodes(1_000_000) / 10);
        await fill(zooKeeper.address, tenth);
        const small = await measurePeak(zooKeeper);
        await fill(zooKeeper.address, 9 * tenth, '/more');
        const large = await measurePeak(zooKeeper);
        const name = `cluster backup --kube, ${10 * tenth} znodes, most memory`;
        const comparisons = [{ name, baseline: 'a tenth of them', unit: 'MB', goal: 1.5 }];
        return compareSeveral({ comparisons, rounds: 1, isWarm: true, measure: () => [small, large] });
      }),
  };
}
