/** The clients of a ZooKeeper on Kubernetes: pods, and users with limited permissions. */
import { IDLE_COMMAND, TEST_IMAGE } from './manifests.js';
import type { KubeEnvironment, KubernetesNode } from './node.js';

const RBAC = 'rbac.authorization.k8s.io';

export interface ClientPodOptions {
  readonly namespace: string;
  readonly name: string;
  /** With a connection string, the pod runs zkCli.sh, which keeps a session open. Otherwise it is idle. */
  readonly connect?: string;
  /** The input of zkCli.sh, such as `create -e /owner`. The test must wait for the effects. */
  readonly commands?: readonly string[];
}

/** Starts a pod of the image under test, waits until it runs, and returns its IP address. */
export async function startClientPod(node: KubernetesNode, options: ClientPodOptions): Promise<string> {
  const { namespace, name, connect, commands = [] } = options;
  const script = '{ printf "%s\\n" "$@"; sleep infinity; } | zkCli.sh -server "$0"';
  const command = connect === undefined ? IDLE_COMMAND : ['bash', '-c', script, connect, ...commands];
  await node.createNamespace(namespace);
  await node.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, labels: { app: name } },
    spec: {
      automountServiceAccountToken: false,
      terminationGracePeriodSeconds: 1,
      containers: [{ name: 'client', ...TEST_IMAGE, command }],
    },
  });
  const wait = ['wait', '--namespace', namespace, `pod/${name}`, '--for=condition=Ready', '--timeout=10s'];
  return node.retry(() => node.kubectl(...wait, '--output=jsonpath={.status.podIP}'));
}

export interface RoleRule {
  readonly apiGroups: readonly string[];
  readonly resources: readonly string[];
  readonly verbs: readonly string[];
}

export interface ServiceAccountOptions {
  readonly namespace: string;
  readonly name: string;
  /** What the account may do in its namespace. */
  readonly rules: readonly RoleRule[];
}

/** Creates a service account with a Role, and returns the environment in which zkd uses that account. */
export async function createServiceAccount(
  node: KubernetesNode,
  { namespace, name, rules }: ServiceAccountOptions,
): Promise<KubeEnvironment> {
  const metadata = { name, namespace };
  await node.apply(
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion: `${RBAC}/v1`, kind: 'Role', metadata, rules },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'RoleBinding',
      metadata,
      roleRef: { apiGroup: RBAC, kind: 'Role', name },
      subjects: [{ kind: 'ServiceAccount', ...metadata }],
    },
  );
  const token = await node.kubectl('create', 'token', name, '--namespace', namespace, '--duration=6h');
  return node.envOf(`${namespace}.${name}`, token);
}
