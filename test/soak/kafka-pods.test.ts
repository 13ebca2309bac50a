/** Runs the commands of docs/kafka.md for pods on a real Kubernetes. The pod only stands in for a broker. */
// @module-tag kubernetes
import { copyFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execa } from 'execa';
import { expect, it } from 'vitest';
import { writeLogDir } from '../support/kafka-folders.js';
import { loadImage, startKubernetes } from '../support/machines/kubernetes/index.js';
import { buildPythonImage } from '../support/python-image.js';
import { useEnsembles } from '../support/scenario.js';
import { KAFKA_SCRIPTS, readKafkaBlocks } from '../support/scenarios/kafka-page.js';

const ensembles = useEnsembles();
const STORAGE = { storage: '1Gi' };
const ACCESS_MODES = ['ReadWriteOnce'];
const VOLUME = {
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: 'kafka' },
  spec: { capacity: STORAGE, accessModes: ACCESS_MODES, hostPath: { path: '/var/lib/kafka' } },
};

function describeBrokers(image: string): object {
  const labels = { app: 'kafka' };
  const volumeMounts = [{ name: 'data', mountPath: '/var/lib/kafka' }];
  const containers = [{ name: 'kafka', image, command: ['sleep', 'infinity'], volumeMounts }];
  const claim = { metadata: { name: 'data' }, spec: { accessModes: ACCESS_MODES, resources: { requests: STORAGE } } };
  const template = { metadata: { labels }, spec: { containers, terminationGracePeriodSeconds: 1 } };
  const spec = { serviceName: 'kafka', selector: { matchLabels: labels }, template, volumeClaimTemplates: [claim] };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'kafka' }, spec };
}

it("the manual's commands stop a broker's pod, list its claim, and start it again", async () => {
  const node = await startKubernetes(ensembles);
  const python = await buildPythonImage(ensembles);
  await loadImage(node.container, python);
  await writeLogDir(join(node.folder, 'data'), 1, { 'orders-0': { epochs: [0, 0] } });
  await node.exec('sh', '-c', 'mkdir /var/lib/kafka && cp -r /state/data /var/lib/kafka');
  await node.createNamespace('default');
  await node.apply(VOLUME, describeBrokers(python));
  const waitForBroker = (): Promise<string> =>
    node.retry(() => node.kubectl('wait', 'pod/kafka-0', '--for=condition=Ready'));
  await waitForBroker();

  const commands = readKafkaBlocks('Brokers in pods')
    .join('')
    .replace('kafka-0 kafka-1 kafka-2; do', 'kafka-0; do')
    .replace('--replicas 3', '--replicas 1')
    .replace('python:3-slim', python);
  await copyFile(join(KAFKA_SCRIPTS, 'list-partitions.py'), join(node.folder, 'list-partitions.py'));
  await execa('bash', ['-euc', commands], { cwd: node.folder, env: node.env, stdin: 'ignore' });

  const listing: unknown = JSON.parse(await readFile(join(node.folder, 'kafka-0.json'), 'utf8'));
  expect(listing).toMatchObject({ broker: 1, replicas: [{ topic: 'orders', endOffset: 2 }] });
  await waitForBroker();
  expect(await node.kubectl('get', 'pods', '--output=name')).toBe('pod/kafka-0');
});
