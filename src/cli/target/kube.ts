/** Reads the Kubernetes settings of one side, and finds the pods that they select. */
import type { KubeRoute } from '../../servers/connection/index.js';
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
import type { ConnectTarget } from '../../zookeeper/index.js';
import type { Side } from './side.js';

export interface KubeServers {
  /** The name in prompts and summaries. */
  readonly name: string;
  readonly connect: ConnectTarget;
  readonly route: KubeRoute;
}

/** The settings for other ways to reach servers, which kubectl replaces. */
const REPLACED_SETTINGS = ['via', 'via-command', 'exec-via'] as const;

/** Returns what the settings select on Kubernetes, or undefined without `kube`. Throws `usage` if they conflict. */
export function parseKubeRequest(access: AccessSettings, side: Side, usesTls: boolean): KubeRequest | undefined {
  if (access.kube === undefined) {
    rejectStraySettings(access, side);
    return undefined;
  }
  const replaced = REPLACED_SETTINGS.find((setting) => access[setting] !== undefined);
  if (replaced) throw new ZkdError('usage', `--${side}kube cannot be used with --${side}${replaced}`);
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
  throw new ZkdError('usage', `--${side}${stray} requires --${side}kube`, { suggestions });
}

export async function findKubeServers(
  request: KubeRequest,
  chroot: string | null,
  environment: KubectlEnvironment,
): Promise<KubeServers> {
  const [{ discoverWorkload }, { Kubectl }] = await Promise.all([loadDiscovery(), loadKubectl()]);
  const workload = await discoverWorkload(request, environment);
  const place = `${workload.namespace}/${workload.name} in ${describeContext(workload)}`;
  return {
    name: chroot === null ? place : `${place}, chroot ${chroot}`,
    connect: { servers: workload.pods.map(addressOfPod), chroot },
    route: { kind: 'kube', text: place, workload, kubectl: new Kubectl(workload, environment) },
  };
}
