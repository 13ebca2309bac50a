/** Reads the Kubernetes settings of one side, and finds the pods that they select. */
import { ZkdError } from '../../errors.js';
import {
  addressOfPod,
  describeContext,
  loadDiscovery,
  loadKubectl,
  parseKubeAddress,
  type KubectlEnvironment,
  type KubeRequest,
} from '../../servers/kubernetes/index.js';
import { KUBE_SETTINGS, type AccessSettings } from '../../servers/remotes/index.js';
import { rejectOtherRoutes } from './route.js';
import type { Side } from './side.js';
import type { FoundServers } from './target.js';

/** Returns what the settings select on Kubernetes, or undefined without `kube`. Throws `usage` if they conflict. */
export function parseKubeRequest(access: AccessSettings, side: Side, usesTls: boolean): KubeRequest | undefined {
  if (access.kube === undefined) {
    rejectStraySettings(access, side);
    return undefined;
  }
  rejectOtherRoutes(access, side, 'kube');
  return {
    ...parseKubeAddress(access.kube, `--${side}kube`),
    context: access['kube-context'],
    container: access['kube-container'],
    port: access['kube-port'],
    configFile: access['server-config'],
    usesTls,
    flagPrefix: side,
  };
}

function rejectStraySettings(access: AccessSettings, side: Side): void {
  const stray = KUBE_SETTINGS.find((setting) => access[setting] !== undefined);
  if (stray === undefined) return;
  const suggestions = stray === 'chroot' ? [`A connection string has its own: --${side}connect HOST:PORT/CHROOT`] : [];
  const alternative = stray === 'chroot' ? `, or --${side}docker for servers that zkd does not manage` : '';
  throw new ZkdError('usage', `--${side}${stray} requires --${side}kube${alternative}`, { suggestions });
}

export async function findKubeServers(
  request: KubeRequest,
  chroot: string | null,
  environment: KubectlEnvironment,
): Promise<FoundServers> {
  const [{ discoverWorkload }, { Kubectl }] = await Promise.all([loadDiscovery(), loadKubectl()]);
  const workload = await discoverWorkload(request, environment);
  const place = `${workload.namespace}/${workload.name} in ${describeContext(workload)}`;
  return {
    name: chroot === null ? place : `${place}, chroot ${chroot}`,
    connect: { servers: workload.pods.map(addressOfPod), chroot },
    route: { kind: 'kube', text: place, workload, kubectl: new Kubectl(workload, environment) },
  };
}
