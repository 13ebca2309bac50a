/** Adds a node without a kubelet, which the API server treats like one that has failed. */
import { execa } from 'execa';
import type { KubernetesNode } from './node.js';

/** Nothing listens on this port in the container of the real node, unless a test starts something there. */
export const LOST_KUBELET_PORT = 10_999;

const LOST_NODE = {
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name: 'lost' },
  spec: { unschedulable: true },
  status: {
    addresses: [{ type: 'Hostname', address: 'localhost' }],
    daemonEndpoints: { kubeletEndpoint: { Port: LOST_KUBELET_PORT } },
  },
};

/** Replaces a pod of a StatefulSet with one on that node, which keeps the last status of the old pod. */
export async function moveToLostNode(
  node: KubernetesNode,
  { namespace, pod }: { readonly namespace: string; readonly pod: string },
): Promise<void> {
  const selection = ['--namespace', namespace, 'pod', pod];
  const json = await node.kubectl('get', ...selection, '--output=json');
  const { spec, status } = JSON.parse(json) as { spec: { nodeName: string }; status: object };
  const binding = { apiVersion: 'v1', kind: 'Binding', metadata: { namespace, name: pod }, target: { name: 'lost' } };
  await node.apply(LOST_NODE);
  await node.kubectl('cordon', spec.nodeName);
  await node.kubectl('delete', ...selection);
  await node.retry(() =>
    execa('kubectl', ['create', '--filename=-'], { env: node.env, input: JSON.stringify(binding) }),
  );
  await node.kubectl('uncordon', spec.nodeName);
  await node.kubectl(
    'patch',
    ...selection,
    '--subresource=status',
    '--type=merge',
    `--patch=${JSON.stringify({ status })}`,
  );
}
