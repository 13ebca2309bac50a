/** Deploys a ZooKeeper on the node, and waits for it. */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { makeCertificates } from '../../certificates.js';
import { docker } from '../../scenario.js';
import {
  hasTls,
  podHostOf,
  requiresTls,
  servicePortOf,
  resolveChart,
  serviceHostOf,
  type Chart,
  type ZooKeeperOptions,
} from './chart.js';
import { renderManifests, renderSecret, secretNameOf, spareNameOf, volumeFolderOf } from './manifests.js';
import type { KubernetesNode } from './node.js';
import { containerOf } from './worker.js';

export interface DeployedZooKeeper {
  readonly namespace: string;
  /** The name of the StatefulSet. */
  readonly name: string;
  readonly container: string;
  readonly pods: readonly string[];
  /** The absolute path of `dataDir` in the pods. */
  readonly dataFolder: string;
  /** The connection string for clients in other pods, through the service. */
  readonly connect: string;
  /** The Secret and the client's files. They exist only if the servers have TLS. */
  readonly tls: { readonly secret: string; readonly ca: string; readonly cert: string; readonly key: string };
  /** Waits until these pods, or all pods, serve clients. */
  waitUntilServing(pods?: readonly string[]): Promise<void>;
}

/** Deploys a ZooKeeper, and waits until all of its members serve clients. */
export async function deployZooKeeper(node: KubernetesNode, options: ZooKeeperOptions): Promise<DeployedZooKeeper> {
  const zooKeeper = await applyZooKeeper(node, options);
  await zooKeeper.waitUntilServing();
  return zooKeeper;
}

/** Creates or changes a ZooKeeper without waiting for it. Kubernetes rolls out a change of the template. */
export async function applyZooKeeper(node: KubernetesNode, options: ZooKeeperOptions): Promise<DeployedZooKeeper> {
  const chart = resolveChart(options);
  const { namespace, layout, pods } = chart;
  await Promise.all([node.createNamespace(namespace), createVolumeFolders(node, chart)]);
  const tlsFolder = join(node.folder, tlsFolderNameOf(chart));
  const secrets = hasTls(chart) ? [createSecret(chart, tlsFolder)] : [];
  await applyPodsLast(node, namespace, [...secrets, ...renderManifests(chart)]);
  return {
    namespace,
    name: layout.name,
    container: layout.container,
    pods,
    dataFolder: resolve(layout.workingFolder, layout.dataDir),
    connect: `${serviceHostOf(chart)}:${servicePortOf(chart)}`,
    tls: {
      secret: secretNameOf(chart),
      ca: join(tlsFolder, 'ca.pem'),
      cert: join(tlsFolder, 'cert.pem'),
      key: join(tlsFolder, 'key.pem'),
    },
    async waitUntilServing(selected = pods) {
      for (const pod of selected) await node.retry(() => checkServing(node, chart, pod));
    },
  };
}

async function createVolumeFolders(node: KubernetesNode, chart: Chart): Promise<void> {
  const { layout, pods, nodes } = chart;
  const volumes = nodes ? [...pods, ...pods.map(spareNameOf)] : pods;
  const folders = volumes.map((name) => volumeFolderOf(chart, name));
  const install = ['install', '--directory', `--owner=${layout.user}`, `--group=${layout.user}`, ...folders];
  for (const name of new Set(['localhost', ...(nodes ?? [])]))
    await docker('exec', containerOf(node, name), ...install);
}

/** The scheduler may miss that a claim was bound just after it has tried a pod, and then waits for minutes. */
async function applyPodsLast(node: KubernetesNode, namespace: string, objects: readonly object[]): Promise<void> {
  const select = (...kinds: unknown[]): object[] =>
    objects.filter((each) => 'kind' in each && kinds.includes(each.kind));
  const pods = select('PersistentVolumeClaim').length > 0 ? select('Pod', 'StatefulSet') : [];
  await node.apply(...objects.filter((object) => !pods.includes(object)));
  if (pods.length === 0) return;
  const isBound = '--for=jsonpath={.status.phase}=Bound';
  await node.retry(() => node.kubectl('wait', '--namespace', namespace, 'pvc', '--all', isBound, '--timeout=10s'));
  await node.apply(...pods);
}

const tlsFolderNameOf = ({ namespace, layout }: Chart): string => `tls-${namespace}-${layout.name}`;

/** Like the charts' certificates, this one has the names of the service and the pods, and loopback. */
function createSecret(chart: Chart, folder: string): object {
  const hosts = ['localhost', '127.0.0.1', serviceHostOf(chart), podHostOf(chart, '*')];
  if (!existsSync(folder)) makeCertificates(folder, hosts);
  return renderSecret(chart, folder);
}

/** Rejects unless the pod is ready and its server reports a mode. */
async function checkServing(node: KubernetesNode, chart: Chart, pod: string): Promise<void> {
  const selection = ['--namespace', chart.namespace, `pod/${pod}`];
  const output = '--output=jsonpath={.status.podIP}';
  const address = await node.kubectl('wait', ...selection, '--for=condition=Ready', '--timeout=10s', output);
  await node.exec('bash', '-c', `${srvrCommand(chart, address)} | grep ^Mode:`);
}

function srvrCommand(chart: Chart, address: string): string {
  if (!requiresTls(chart))
    return `exec 3<>/dev/tcp/${address}/${servicePortOf(chart)}; printf srvr >&3; timeout 5 cat <&3`;
  const folder = `/state/${tlsFolderNameOf(chart)}`;
  const options = `-quiet -cert ${folder}/cert.pem -key ${folder}/key.pem -connect ${address}:${chart.layout.tlsPort}`;
  return `printf srvr | timeout 5 openssl s_client ${options}`;
}
