/**
 * A real Kubernetes with one node, in a container on an internal network. The container has its own containerd,
 * iptables and cgroups. It borrows the programs in this machine's /usr, and those that bin/setup has put in the cache.
 */
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { retryWhile } from '../../../../src/runtime/async/retry-until.js';
import { docker, IMAGE, type Ensembles } from '../../scenario.js';
import { CACHE } from '../machine.js';
import { portableNode } from '../portable-node.js';
import { loadImages } from './images.js';
import { GATEWAY, writeKubeconfig, writeNodeFiles } from './node-files.js';

const PROGRAMS = join(CACHE, 'kubernetes');
const INSIDE = fileURLToPath(new URL('inside', import.meta.url));

/** `--privileged` fails if the engine itself has no CAP_SYS_RESOURCE, so the node gets only what it needs. */
const PRIVILEGES = [
  ...['SYS_ADMIN', 'NET_ADMIN', 'SYS_PTRACE', 'SYSLOG', 'DAC_READ_SEARCH'].map((name) => `--cap-add=${name}`),
  ...['seccomp', 'apparmor', 'systempaths'].map((profile) => `--security-opt=${profile}=unconfined`),
  // runc creates the device files of the pods.
  ...['c', 'b'].map((type) => `--device-cgroup-rule=${type} *:* m`),
  '--device=/dev/kmsg',
  '--cgroupns=private',
];

/** The variables with which zkd finds kubectl and reaches the node. */
export type KubeEnvironment = Readonly<Record<'PATH' | 'KUBECONFIG' | 'KUBECACHEDIR', string>>;

export class KubernetesNode {
  /** The environment of the administrator. */
  readonly env: KubeEnvironment;

  constructor(
    readonly container: string,
    /** A temporary folder, which the node sees as /state. */
    readonly folder: string,
    readonly address: string,
    token: string,
  ) {
    this.env = this.envOf('admin', token);
  }

  /** Returns the environment of another user. */
  envOf(user: string, token: string): KubeEnvironment {
    return {
      PATH: `${join(PROGRAMS, 'bin')}${delimiter}${process.env['PATH'] ?? ''}`,
      KUBECONFIG: writeKubeconfig(this.folder, user, { address: this.address, token }),
      KUBECACHEDIR: join(this.folder, 'kubectl-cache'),
    };
  }

  /** The user's kuberc applies to zkd, but not to the commands with which a test prepares the cluster. */
  get #ownEnv(): Record<string, string> {
    return { ...this.env, KUBERC: 'off' };
  }

  /** Runs kubectl as the administrator, and returns its stdout. Rejects if it fails. */
  async kubectl(...args: string[]): Promise<string> {
    return (await execa('kubectl', args, { env: this.#ownEnv, stdin: 'ignore' })).stdout;
  }

  /** Creates or updates the objects, in this order. */
  async apply(...items: object[]): Promise<void> {
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items });
    // Validation by kubectl would first download the schema of the whole API.
    await execa('kubectl', ['apply', '--server-side', '--force-conflicts', '--validate=false', '--filename=-'], {
      env: this.#ownEnv,
      input,
    });
  }

  /** Creates a namespace unless it exists. Pods need its service account, which a controller would add only later. */
  async createNamespace(name: string): Promise<void> {
    await this.apply(
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name } },
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace: name } },
    );
  }

  /** Runs a command on the node as root, and returns its stdout. The node can reach every pod. */
  exec(...command: string[]): Promise<string> {
    return docker('exec', this.container, ...command);
  }

  /** Repeats `work` until it succeeds. After two minutes, rejects with the state of the node. */
  async retry<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await retryWhile(() => true, work, { timeoutMs: 120_000, intervalMs: 300 });
    } catch (error) {
      throw new Error(`Kubernetes did not reach the expected state.\n${await this.#describe()}`, { cause: error });
    }
  }

  async #describe(): Promise<string> {
    const parts = await Promise.allSettled([
      docker('inspect', '--format={{json .State}}', this.container),
      this.exec('sh', '-c', 'tail --lines=8 /var/log/*.log /var/log/pods/*/*/*.log; true'),
      this.kubectl('get', 'pods,events', '--all-namespaces', '--request-timeout=5s'),
    ]);
    return parts.map((part) => (part.status === 'fulfilled' ? part.value : String(part.reason))).join('\n');
  }
}

interface KubernetesOptions {
  /** How long a node may be silent before Kubernetes marks it as unreachable. */
  readonly nodeGracePeriod?: string;
}

/** Starts a node that is removed with the ensembles of the test file. Its tests belong to the group `kubernetes`. */
export async function startKubernetes(
  { name, defer }: Pick<Ensembles, 'name' | 'defer'>,
  { nodeGracePeriod = '10m' }: KubernetesOptions = {},
): Promise<KubernetesNode> {
  const container = `${name()}-kubernetes`;
  const folder = await mkdtemp(join(tmpdir(), 'zkd-kubernetes-'));
  defer(() => rm(folder, { recursive: true, force: true }));
  const token = randomBytes(16).toString('hex');
  writeNodeFiles(folder, token);

  await docker('network', 'create', '--internal', container);
  defer(() => docker('network', 'rm', container));
  defer(() => docker('rm', '--force', '--volumes', container));
  const env = { GATEWAY, NODE_GRACE_PERIOD: nodeGracePeriod };
  await runContainer({ name: container, network: container, folder, env });
  const address = await readAddress(container);

  const node = new KubernetesNode(container, folder, address, token);
  await node.retry(() => node.exec('test', '-S', '/run/containerd/containerd.sock'));
  await loadImages(container, folder);
  await node.retry(() => node.kubectl('wait', '--for=condition=Ready', 'node/localhost', '--timeout=10s'));
  return node;
}

export const readAddress = (container: string): Promise<string> =>
  docker('inspect', '--format={{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}', container);

interface NodeContainer {
  readonly name: string;
  readonly network: string;
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
}

/** Runs inside/boot.sh with these arguments. */
export async function runContainer({ name, network, folder, env }: NodeContainer, ...args: string[]): Promise<void> {
  const borrowed = [
    '/usr:/usr',
    '/etc/alternatives:/etc/alternatives',
    `${PROGRAMS}:/opt/kubernetes`,
    `${portableNode()}:/opt/node`,
    `${INSIDE}:/opt/inside`,
    `${folder}:/state`,
  ];
  const options = [
    `--name=${name}`,
    `--network=${network}`,
    '--hostname=node',
    ...Object.entries(env).map(([key, value]) => `--env=${key}=${value}`),
    ...PRIVILEGES,
    ...borrowed.map((mount) => `--volume=${mount}:ro`),
    '--volume=/var/lib',
    '--volume=/var/log',
    '--tmpfs=/run:exec',
    '--entrypoint=bash',
  ];
  await docker('run', '--detach', ...options, IMAGE, '/opt/inside/boot.sh', ...args);
}
