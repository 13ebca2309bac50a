/**
 * A real Kubernetes for the tests of `--kube`.
 *
 * It needs root, because it borrows the machine's containerd. Start it once for a file, and give each test its own
 * namespace.
 */
export { createServiceAccount, startClientPod } from './clients.js';
export { forwardPort } from './forward-port.js';
export { loadImage } from './images.js';
export { LOST_KUBELET_PORT, moveToLostNode } from './lost-node.js';
export { CONTEXT } from './node-files.js';
export { startKubernetes, type KubernetesNode } from './node.js';
export { addWorker, type Worker } from './worker.js';
export { applyZooKeeper, deployZooKeeper, type DeployedZooKeeper } from './zookeeper.js';
