/** Reaches a ZooKeeper on Kubernetes through the user's kubectl. Other modules import only from this file. */
export { checkContainerName, checkContextName, checkPort, formatKubeAddress, parseKubeAddress } from './address.js';
export type { KubeRequest } from './discover.js';
export type { Kubectl, KubectlEnvironment } from './kubectl.js';
export { describeContext, scopeOptions } from './scope.js';
export { addressOfPod, findPodOfHost, type ServerPod, type Workload } from './workload.js';

/** These load the code that runs kubectl, which only commands with --kube need. */
export const loadKubectl = () => import('./kubectl.js');
export const loadDiscovery = () => import('./discover.js');
export const loadKubePlatform = () => import('./platform.js');
