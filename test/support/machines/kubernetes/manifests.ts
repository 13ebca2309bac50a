/** The objects of a ZooKeeper on Kubernetes. */
import { readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { IMAGE } from '../../images.js';
import { hasTls, portsOf, renderZooCfg, servicePortOf, TLS_FOLDER, type Chart } from './chart.js';

const START_SCRIPT = new URL('inside/start-member.sh', import.meta.url);
const STORAGE = { storage: '8Gi' };
const ACCESS_MODES = ['ReadWriteOnce'];
/** By default, Java remembers for ten seconds that the name of another member did not resolve. */
const JAVA_SECURITY = 'networkaddress.cache.negative.ttl=0\nnetworkaddress.cache.ttl=1\n';
const JVM_FLAGS = [
  '-Djava.security.properties=/chart/java.security',
  '-Dzookeeper.electionPortBindRetry=0',
  // These save CPU time.
  '-XX:+UseSerialGC',
  '-XX:TieredStopAtLevel=1',
];

export const TEST_IMAGE = { image: IMAGE, imagePullPolicy: 'Never' } as const;
/** The command of a container that does nothing, and exits on SIGTERM. */
export const IDLE_COMMAND = ['sh', '-c', 'trap exit TERM; sleep infinity & wait'] as const;

export const secretNameOf = ({ layout }: Chart): string => `${layout.name}-tls`;
export const claimNameOf = ({ layout }: Chart, pod: string): string => `${layout.claim.name}-${pod}`;
/** Returns the folder on the node that holds the volume of a pod. */
export const volumeFolderOf = ({ namespace }: Chart, pod: string): string => `/var/lib/volumes/${namespace}/${pod}`;
export const spareNameOf = (pod: string): string => `${pod}-spare`;

const claimSpecOf = ({ nodes, namespace }: Chart): object => ({
  accessModes: ACCESS_MODES,
  resources: { requests: STORAGE },
  storageClassName: nodes && namespace,
});

const metadataOf = ({ namespace, layout }: Chart, name: string): object => ({ name, namespace, labels: layout.labels });

/** Returns all objects except the Secret. */
export function renderManifests(chart: Chart): object[] {
  const podsWithClaims = chart.storage === 'emptyDir' ? [] : chart.pods;
  const volumes = chart.nodes
    ? localVolumes(chart, chart.nodes)
    : podsWithClaims.flatMap((pod) => [persistentVolume(chart, pod), claimOf(chart, pod)]);
  const { podManagement, usesEnvFrom } = chart.layout;
  const variables = usesEnvFrom ? [variablesMap(chart)] : [];
  const workload =
    podManagement === 'operator' ? chart.pods.map((pod) => podWithClaim(chart, pod)) : [statefulSet(chart)];
  return [...volumes, configMap(chart), ...variables, ...services(chart), ...workload];
}

/** Returns a Secret with the files of `makeCertificates` in this folder. */
export function renderSecret(chart: Chart, folder: string): object {
  const read = (name: string): string => readFileSync(resolve(folder, name), 'utf8');
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'kubernetes.io/tls',
    metadata: metadataOf(chart, secretNameOf(chart)),
    stringData: {
      'ca.crt': read('ca.pem'),
      'tls.crt': read('cert.pem'),
      'tls.key': read('key.pem'),
      'keystore.pem': read('key.pem') + read('cert.pem'),
    },
  };
}

function persistentVolume(chart: Chart, pod: string): object {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `${chart.namespace}-${pod}` },
    spec: {
      capacity: STORAGE,
      accessModes: ACCESS_MODES,
      hostPath: { path: volumeFolderOf(chart, pod) },
      claimRef: { namespace: chart.namespace, name: claimNameOf(chart, pod) },
    },
  };
}

/** Like those of a provisioner of local disks, these volumes are bound when a pod first needs them. */
function localVolumes(chart: Chart, nodes: readonly string[]): object[] {
  const { namespace, pods } = chart;
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: namespace },
    provisioner: 'kubernetes.io/no-provisioner',
    volumeBindingMode: 'WaitForFirstConsumer',
  };
  const volumes = pods.flatMap((pod, index) => [
    localVolume(chart, pod, nodes[index], { namespace, name: claimNameOf(chart, pod) }),
    localVolume(chart, spareNameOf(pod)),
  ]);
  return [storageClass, ...volumes, ...pods.map((pod, index) => claimOf(chart, pod, nodes[index]))];
}

function localVolume(chart: Chart, name: string, node = 'localhost', claimRef?: object): object {
  const isOnNode = { key: 'kubernetes.io/hostname', operator: 'In', values: [node] };
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `${chart.namespace}-${name}` },
    spec: {
      capacity: STORAGE,
      accessModes: ACCESS_MODES,
      storageClassName: chart.namespace,
      local: { path: volumeFolderOf(chart, name) },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [isOnNode] }] } },
      claimRef,
    },
  };
}

function configMap(chart: Chart): object {
  const data = {
    'zoo.cfg': renderZooCfg(chart),
    'java.security': JAVA_SECURITY,
    'start.sh': readFileSync(START_SCRIPT, 'utf8'),
  };
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata: metadataOf(chart, chart.layout.name), data };
}

const variablesNameOf = ({ layout }: Chart): string => `${layout.name}-variables`;

function variablesMap(chart: Chart): object {
  const metadata = metadataOf(chart, variablesNameOf(chart));
  return { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: variablesOf(chart) };
}

function services(chart: Chart): object[] {
  const { headlessService, clientService, servicePortPrefix, labels } = chart.layout;
  const ports = Object.entries(portsOf(chart)).map(([name, port]) => ({
    name: `${servicePortPrefix}${name}`,
    port,
    targetPort: name,
  }));
  const service = (name: string, spec: object): object => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(chart, name),
    spec: { selector: labels, ...spec },
  });
  const publishNotReadyAddresses = !chart.layout.publishesOnlyReadyPods;
  const headless = service(headlessService, { clusterIP: 'None', publishNotReadyAddresses, ports });
  const clientPorts = ports.filter(({ port }) => port === servicePortOf(chart) || port === chart.layout.tlsPort);
  return [headless, service(clientService, { ports: clientPorts })];
}

function statefulSet(chart: Chart): object {
  const { name, labels, claim, headlessService } = chart.layout;
  const claimTemplate = { metadata: { name: claim.name }, spec: claimSpecOf(chart) };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(chart, name),
    spec: {
      replicas: chart.pods.length,
      serviceName: headlessService,
      podManagementPolicy: chart.layout.podManagement,
      updateStrategy: chart.layout.updateStrategy,
      selector: { matchLabels: labels },
      volumeClaimTemplates: chart.storage === 'emptyDir' ? [] : [claimTemplate],
      template: { metadata: { labels }, spec: podSpec(chart) },
    },
  };
}

function claimOf(chart: Chart, pod: string, node?: string): object {
  // The scheduler leaves this annotation on a claim whose volume a provisioner has created.
  const annotations = { 'volume.kubernetes.io/selected-node': node };
  const metadata = { ...metadataOf(chart, claimNameOf(chart, pod)), annotations };
  return { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata, spec: claimSpecOf(chart) };
}

function podWithClaim(chart: Chart, pod: string): object {
  const { claim, headlessService } = chart.layout;
  const claimName = claimNameOf(chart, pod);
  const volume = { name: claim.name, persistentVolumeClaim: { claimName } };
  const spec = { ...podSpec(chart, [volume]), hostname: pod, subdomain: headlessService };
  return { apiVersion: 'v1', kind: 'Pod', metadata: metadataOf(chart, pod), spec };
}

function podSpec(chart: Chart, claims: readonly object[] = []): object {
  const { layout } = chart;
  const sidecar = {
    name: 'metrics',
    ...TEST_IMAGE,
    command: IDLE_COMMAND,
    ports: [{ name: 'exporter', containerPort: 9141 }],
  };
  return {
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: { runAsUser: layout.user, runAsGroup: layout.group ?? layout.user, fsGroup: layout.user },
    containers: [...(chart.hasSidecar ? [sidecar] : []), zooKeeperContainer(chart)],
    volumes: [
      { name: 'chart', configMap: { name: layout.name } },
      { name: 'conf', emptyDir: {} },
      { name: 'tmp', emptyDir: {} },
      ...(chart.storage === 'emptyDir' ? [{ name: layout.claim.name, emptyDir: {} }] : claims),
      ...(hasTls(chart) ? [{ name: 'tls', secret: { secretName: secretNameOf(chart) } }] : []),
    ],
  };
}

function zooKeeperContainer(chart: Chart): object {
  const { layout } = chart;
  const configFolder = dirname(layout.configFile);
  const isConfigOnVolume = ['/tmp', layout.claim.mountPath].some((folder) => configFolder.startsWith(folder));
  return {
    name: layout.container,
    ...TEST_IMAGE,
    command: ['bash', '/chart/start.sh'],
    workingDir: layout.workingFolder,
    ...environmentOf(chart),
    ports: Object.entries(portsOf(chart)).map(([name, containerPort]) => ({ name, containerPort })),
    resources: chart.memoryLimit === undefined ? {} : { limits: { memory: chart.memoryLimit } },
    securityContext: { readOnlyRootFilesystem: layout.hasReadOnlyRoot, allowPrivilegeEscalation: false },
    // As with the `ruok` of the charts, a pod is ready without a quorum. Later probes would only cost CPU time.
    startupProbe: { tcpSocket: { port: servicePortOf(chart) }, periodSeconds: 1, failureThreshold: 600 },
    volumeMounts: [
      { name: layout.claim.name, mountPath: layout.claim.mountPath },
      { name: 'chart', mountPath: '/chart' },
      ...(isConfigOnVolume ? [] : [{ name: 'conf', mountPath: configFolder }]),
      { name: 'tmp', mountPath: '/tmp' },
      ...(hasTls(chart) ? [{ name: 'tls', mountPath: TLS_FOLDER }] : []),
    ],
  };
}

function variablesOf({ layout, heapMb = 128, jvmFlags = [], logLevel }: Chart): Record<string, string> {
  return {
    FIRST_PROCESS: layout.firstProcess,
    WRITES_ID: layout.writesIdOnlyIfEmpty ? 'if-empty' : 'always',
    OWN_HOST: layout.ownHost ?? '',
    DYNAMIC_FILE: layout.dynamicFile ?? '',
    DATA_FOLDER: layout.dataDir,
    ZOOCFGDIR: dirname(layout.configFile),
    ZOOCFG: basename(layout.configFile),
    ZOO_LOG_DIR: '/tmp',
    ZOO_LOG_LEVEL: logLevel ?? layout.logLevel,
    ZK_SERVER_HEAP: String(heapMb),
    SERVER_JVMFLAGS: [...JVM_FLAGS, ...(layout.jvmFlags ?? []), ...jvmFlags].join(' '),
    JMXDISABLE: 'true',
  };
}

function environmentOf(chart: Chart): object {
  const address = { name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } };
  if (chart.layout.usesEnvFrom)
    return { env: [address], envFrom: [{ configMapRef: { name: variablesNameOf(chart) } }] };
  const variables = Object.entries(variablesOf(chart)).map(([name, value]) => ({ name, value }));
  return { env: [...variables, address] };
}
