/** A real Kubernetes for the tests of `--kube`. */
export { createServiceAccount, startClientPod } from './clients.js';
export { forwardPort } from './forward-port.js';
export { loadImage } from './images.js';
export { CONTEXT } from './node-files.js';
export { startKubernetes, type KubernetesNode } from './node.js';
export { applyZooKeeper, deployZooKeeper, type DeployedZooKeeper } from './zookeeper.js';
