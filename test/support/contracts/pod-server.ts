/** Prepares a pod of a real Kubernetes for the contract of `ServerAccess`. */
import { execa } from 'execa';
import { expect } from 'vitest';
import { discoverWorkload } from '../../../src/servers/kubernetes/discover.js';
import { Kubectl } from '../../../src/servers/kubernetes/kubectl.js';
import type { ContainerStatus } from '../../../src/servers/kubernetes/objects.js';
import { PodAccess } from '../../../src/servers/kubernetes/pod-access.js';
import { PodReader } from '../../../src/servers/kubernetes/pod-reader.js';
import { CONTEXT, type DeployedZooKeeper, type KubernetesNode } from '../machines/kubernetes/index.js';
import { DATA_FILE, type ContractServer } from './server-access-contract.js';

const FOLDER = '/tmp/data files';

/** Returns the first server of a ZooKeeper. */
export async function preparePodServer(node: KubernetesNode, zooKeeper: DeployedZooKeeper): Promise<ContractServer> {
  const { namespace, name, container, dataFolder } = zooKeeper;
  const environment = { env: node.env, signal: new AbortController().signal };
  const layout = { container: undefined, port: undefined, usesTls: false, flagPrefix: '' };
  const workload = await discoverWorkload({ context: CONTEXT, namespace, name, ...layout }, environment);
  const kubectl = new Kubectl(workload, environment);
  const pod = workload.pods[0] ?? expect.fail('The workload has no pod');
  const inNamespace = `--namespace=${namespace}`;
  const run = async (script: string, input: string | Buffer): Promise<void> => {
    const args = ['exec', '--stdin', inNamespace, pod.name, `--container=${container}`, '--', 'sh', '-c', script];
    await execa('kubectl', args, { env: node.env, input });
  };
  await run(`mkdir '${FOLDER}' && cat >'${FOLDER}/log.1'`, DATA_FILE);
  return {
    access: new PodAccess(kubectl, pod, new PodReader(kubectl, workload)),
    folder: FOLDER,
    appendToLog: (lines) => run('cat >/proc/1/fd/1', `${lines.join('\n')}\n`),
    // Kubernetes always restarts the container, so it stays down only between the crashes of a loop.
    async stop() {
      await run(`cat >${dataFolder}/myid && kill 1`, 'invalid');
      const output = '--output=jsonpath={.status.containerStatuses[0]}';
      const isBackingOff = async (): Promise<boolean> => {
        const status = JSON.parse(await node.kubectl('get', inNamespace, 'pod', pod.name, output)) as ContainerStatus;
        return status.restartCount >= 2 && !status.state?.running;
      };
      await expect.poll(isBackingOff, { timeout: 120_000, interval: 500 }).toBe(true);
      return 'Invalid config';
    },
    async remove() {
      await node.kubectl('scale', inNamespace, `statefulset/${name}`, '--replicas=0');
      await node.kubectl('delete', inNamespace, `pod/${pod.name}`, '--ignore-not-found');
    },
  };
}
