/** Runbooks on a real Kubernetes. */
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  deployZooKeeper,
  forwardPort,
  startKubernetes,
  type KubernetesNode,
} from '../support/machines/kubernetes/index.js';
import { createKubeHome, KUBERC } from '../support/machines/kubernetes/kuberc.js';
import { useEnsembles } from '../support/scenario.js';
import { damageLogsIn, KILL_POINTS, Ledger, Operator } from '../support/scenarios/outage.js';

const ensembles = useEnsembles();
let node: KubernetesNode;

/** Deploys an ensemble with some writes, and with a client that holds a lock. */
async function deploy(layout: 'bitnami' | 'pravega', config: readonly string[] = []) {
  const namespace = layout;
  const zooKeeper = await deployZooKeeper(node, { namespace, layout, config: ['preAllocSize=64', ...config] });
  const kubectl = (...args: string[]): Promise<string> => node.kubectl(`--namespace=${namespace}`, ...args);
  onTestFinished(async () => {
    await kubectl('delete', 'statefulset', zooKeeper.name);
  });
  const forwardAll = () => Promise.all(zooKeeper.pods.map((pod) => forwardPort(node, { namespace, pod }, ensembles)));
  const ledger = new Ledger(await forwardAll());
  await ledger.write(ledger.addresses.at(-1));
  const lock = await ledger.holdLock();
  // The forwarded ports end with their pods, so the holder reconnects only in the check.
  lock.stop();
  async function expectRecovered(): Promise<void> {
    ledger.addresses = await forwardAll();
    await lock.check('ended');
    lock.stop();
    await ledger.check();
    expect(await kubectl('get', 'pods', '--output=jsonpath={.items[*].metadata.name}')).toBe(zooKeeper.pods.join(' '));
  }
  const { HOME } = createKubeHome(JSON.stringify(KUBERC));
  const env = { ...node.env, HOME, KUBERC: '' };
  const operator = new Operator(['--kube', `${namespace}/${zooKeeper.name}`], env);
  return { ...zooKeeper, kubectl, ledger, operator, expectRecovered };
}

describe('a runbook for Kubernetes', { tags: ['kubernetes'] }, () => {
  beforeAll(async () => {
    node = await startKubernetes(ensembles);
  }, 300_000);

  it('rescues two crashing pods with OrderedReady and a dynamic configuration, despite a kill after each step', async () => {
    const { pods, dataFolder, kubectl, ledger, operator, expectRecovered } = await deploy('pravega');
    for (const pod of pods.slice(0, 2)) {
      await kubectl('exec', pod, '--', 'sh', '-c', `${damageLogsIn(dataFolder)}; kill 1`).catch(
        () => 'The shell may end with its pod',
      );
      await kubectl('wait', `pod/${pod}`, '--for=condition=Ready=false', '--timeout=100s');
    }
    await operator.write(['rescue']);
    for (const killAt of KILL_POINTS) await operator.run('SIGKILL', { killAt });
    await operator.run();
    await expectRecovered();
    await ledger.write();
    await operator.run();
    await ledger.check();
  });

  it('restores a backup onto lost volumes with a separate dataLogDir, but not while a stop deletes the claims', async () => {
    const deployed = await deploy('bitnami', ['dataLogDir=/bitnami/zookeeper/logs']);
    const { name, pods, kubectl, operator } = deployed;
    await operator.zkd(['backup', 'night.tar.gz', '--no-verify']);
    await kubectl('scale', 'statefulset', name, '--replicas=0');
    await kubectl('delete', 'pod', ...pods, '--ignore-not-found');
    await node.exec('sh', '-c', 'rm -r /var/lib/volumes/bitnami/*/*');
    await kubectl('scale', 'statefulset', name, '--replicas=3');
    await deployed.waitUntilServing();

    await kubectl('label', 'statefulset', name, 'helm.toolkit.fluxcd.io/name=shop');
    expect((await operator.write(['restore', 'night.tar.gz', '--json'])).stdout).toContain('Flux HelmRelease');
    const setPolicy = (whenScaled: string): Promise<string> =>
      kubectl(
        'patch',
        'statefulset',
        name,
        '--patch',
        JSON.stringify({ spec: { persistentVolumeClaimRetentionPolicy: { whenScaled } } }),
      );
    await setPolicy('Delete');
    expect(await operator.run(12)).toContain('whenScaled: Delete');
    await setPolicy('Retain');
    await operator.run(1, { answers: 'yes\nno\n' });
    await operator.run(0, { args: ['--cancel'] });
    await deployed.waitUntilServing();
    await operator.run();
    await deployed.expectRecovered();
  });

  it('is not written for an emptyDir', async () => {
    await deployZooKeeper(node, { namespace: 'scratch', size: 1, storage: 'emptyDir' });
    expect((await new Operator(['--kube', 'scratch'], node.env).write(['rescue'], 12)).stderr).toContain('emptyDir');
  });
});
