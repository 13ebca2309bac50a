/** The CronJob of the manual takes backups with the container image, and one of them brings the ensemble back. */
// @module-tag kubernetes
import { mkdir, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { deployZooKeeper, forwardPort, loadImage, startKubernetes } from '../support/machines/kubernetes/index.js';
import { useZkdImage } from '../support/machines/zkd-image.js';
import { useEnsembles } from '../support/scenario.js';
import { Ledger } from '../support/scenarios/outage.js';

const ensembles = useEnsembles();
const image = useZkdImage();
const namespace = 'prod';

/** The node has no provisioner, so the claim needs a volume. */
const VOLUME = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'backups' },
  spec: {
    capacity: { storage: '10Gi' },
    accessModes: ['ReadWriteOnce'],
    local: { path: '/var/lib/backups' },
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] }] },
    },
    claimRef: { namespace, name: 'zkd-backup' },
  },
};

it('the CronJob takes backups, and the runbook in the image restores the last one', async () => {
  const node = await startKubernetes(ensembles);
  const [zooKeeper] = await Promise.all([
    deployZooKeeper(node, { namespace, layout: 'pravega', config: ['preAllocSize=64'] }),
    loadImage(node.container, image),
  ]);
  const kubectl = (...args: string[]) => node.kubectl(`--namespace=${namespace}`, ...args);
  const applyExample = async (name: string): Promise<void> => {
    const text = await readFile(new URL(`../../docs/examples/kubernetes/${name}`, import.meta.url), 'utf8');
    const input = text.replace('REGISTRY/zkd', image).replace('--keep=7', '--keep=2');
    await execa('kubectl', ['apply', `--namespace=${namespace}`, '--filename=-'], { env: node.env, input });
  };
  const forwardAll = () => Promise.all(zooKeeper.pods.map((pod) => forwardPort(node, { namespace, pod }, ensembles)));
  const ledger = new Ledger(await forwardAll());
  await node.exec('mkdir', '/var/lib/backups');
  await node.apply(VOLUME);
  await applyExample('backup.yaml');
  for (const job of ['monday', 'tuesday', 'wednesday']) {
    await ledger.write();
    await kubectl('create', 'job', job, '--from=cronjob/zkd-backup');
    await node.retry(() => kubectl('wait', `job/${job}`, '--for=condition=Complete', '--timeout=10s'));
    expect(await kubectl('logs', `job/${job}`)).toContain('files checked');
  }

  await kubectl('scale', 'statefulset', zooKeeper.name, '--replicas=0');
  await kubectl('delete', 'pod', ...zooKeeper.pods, '--ignore-not-found');
  await node.exec('sh', '-c', `rm -r /var/lib/volumes/${namespace}/*/*`);
  await kubectl('scale', 'statefulset', zooKeeper.name, '--replicas=3');
  await zooKeeper.waitUntilServing();

  const work = join(node.folder, 'work');
  await mkdir(work);
  await applyExample('backup-reader.yaml');
  await kubectl('wait', 'pod/zkd-backup-reader', '--for=condition=Ready', '--timeout=100s');
  await kubectl('cp', 'zkd-backup-reader:/backups', work);
  const backups = (await readdir(work)).filter((name) => name.endsWith('.tar.gz')).sort();
  expect(backups).toHaveLength(2);

  const script = `zkd cluster restore ${backups[1]} --kube prod/zookeeper --runbook recover.sh && bash recover.sh`;
  const options = [`--volume=${node.folder}:${node.folder}`, `--workdir=${work}`, `--network=${node.container}`];
  const inImage = ['run', '--rm', '--interactive', ...options, `--env=KUBECONFIG=${node.env.KUBECONFIG}`];
  await execa('docker', [...inImage, '--entrypoint=sh', image, '-c', script], { input: 'yes\nyes\n' });
  ledger.addresses = await forwardAll();
  await ledger.check();
});
