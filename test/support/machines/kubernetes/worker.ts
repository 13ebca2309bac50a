/**
 * More nodes for the tests' Kubernetes, which can die and come back. Their pods reach all others through a
 * VXLAN link to the first node. They have no kube-proxy, so only headless Services work there.
 */
import { docker, type Ensembles } from '../../scenario.js';
import { loadImages } from './images.js';
import { GATEWAY } from './node-files.js';
import { readAddress, runContainer, type KubernetesNode } from './node.js';

const LINK_ADDRESS = { first: '02:00:00:00:00:01', worker: '02:00:00:00:00:02' };

export const containerOf = (first: KubernetesNode, node: string): string =>
  node === 'localhost' ? first.container : `${first.container}-${node}`;

interface LinkEnd {
  /** The address of the other node's container. */
  readonly remote: string;
  /** The pods behind the link, and their gateway. */
  readonly network: string;
  readonly gateway: string;
  readonly ownGateway: string;
  readonly ownMac: string;
  readonly otherMac: string;
}

/** With a permanent neighbour, a connection to a dead node gets no response at all, as in a cloud. */
function formatLink(id: number, end: LinkEnd): string {
  const device = `link${id}`;
  return `ip link delete ${device} 2>/dev/null || true
    ip link add ${device} address ${end.ownMac} up type vxlan id ${id} remote ${end.remote} dstport 4789 dev eth0
    ip neighbour add ${end.gateway} lladdr ${end.otherMac} dev ${device}
    ip route add ${end.network} via ${end.gateway} src ${end.ownGateway} dev ${device} onlink`;
}

export class Worker {
  readonly name: string;
  readonly container: string;
  readonly gateway: string;

  constructor(
    private readonly first: KubernetesNode,
    private readonly id: number,
  ) {
    this.name = `node-${id}`;
    this.container = containerOf(first, this.name);
    this.gateway = `10.244.${id}.1`;
  }

  /** Ends all processes of the node at once. Its disk stays. */
  async kill(): Promise<void> {
    await docker('kill', this.container);
  }

  /** Starts the node unless it is running, and waits until it can run pods. */
  async start(): Promise<void> {
    const { first, container, name } = this;
    await docker('start', container);
    await first.retry(() => docker('exec', container, 'test', '-S', '/run/containerd/containerd.sock'));
    await this.#link();
    await first.retry(() => first.kubectl('wait', '--for=condition=Ready', `node/${name}`, '--timeout=10s'));
  }

  async #link(): Promise<void> {
    const { first, container, id, gateway } = this;
    const toWorker = formatLink(id, {
      remote: await readAddress(container),
      network: `10.244.${id}.0/24`,
      gateway,
      ownGateway: GATEWAY,
      ownMac: LINK_ADDRESS.first,
      otherMac: LINK_ADDRESS.worker,
    });
    const toFirst = formatLink(id, {
      remote: first.address,
      network: '10.244.0.0/16',
      gateway: GATEWAY,
      ownGateway: gateway,
      ownMac: LINK_ADDRESS.worker,
      otherMac: LINK_ADDRESS.first,
    });
    await Promise.all([first.exec('sh', '-ec', toWorker), docker('exec', container, 'sh', '-ec', toFirst)]);
  }
}

/** Adds the node `node-ID`, which is removed with the ensembles of the test file. The ids start at 1. */
export async function addWorker(
  first: KubernetesNode,
  id: number,
  { defer }: Pick<Ensembles, 'defer'>,
): Promise<Worker> {
  const worker = new Worker(first, id);
  const { name, container, gateway } = worker;
  const { folder } = first;
  defer(() => docker('rm', '--force', '--volumes', container));
  await first.exec('sh', '-c', `echo ${gateway} ${name} >>/etc/hosts`);
  await runContainer({ name: container, network: first.container, folder, env: { GATEWAY: gateway } }, name);
  await worker.start();
  await loadImages(container, folder);
  return worker;
}
