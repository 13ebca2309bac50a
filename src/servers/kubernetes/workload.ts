/** Describes a ZooKeeper on Kubernetes by the pods that it should have. Pure. */
import type { ServerAddress, Tunnel } from '../../zookeeper/index.js';
import { chooseClientPort, chooseContainer, type ClientPort, type LayoutChoice } from './layout.js';
import type { Pod, PodSpec, StatefulSet } from './objects.js';
import { listMemberPods } from './runbook-record.js';
import type { KubeScope } from './scope.js';

/** One server. Its pod may not exist. */
export interface ServerPod extends ClientPort {
  readonly name: string;
  readonly container: string;
  /** The pod's name in the cluster's DNS, which is the name in its certificate. */
  readonly dnsName: string | undefined;
}

export interface Workload extends KubeScope, Pick<Tunnel, 'portGuess'> {
  /** The name of the StatefulSet or Service. */
  readonly name: string;
  readonly pods: readonly ServerPod[];
}

/** Returns the address of a pod in zkd's output. Only the tunnel can resolve it. */
export const addressOfPod = ({ name, port }: ServerPod): ServerAddress => ({ host: name, port });

/**
 * Returns the pod that a host names. The servers' own configuration has names such as POD or
 * POD.SERVICE.NAMESPACE.svc. It may list a pod that is gone, which differs from the others only in its number.
 */
export function findPodOfHost({ pods }: Workload, host: string): ServerPod | undefined {
  // The domain after "svc" differs between clusters.
  const prefix = `${host}.`.replace(/\.svc\..*/, '.svc.');
  const isNamed = ({ name, dnsName = '' }: ServerPod): boolean => name === host || dnsName.startsWith(prefix);
  const ordinal = /^[^.]*[^.\d](\d+)(\.|$)/.exec(host)?.[1];
  return pods.find(isNamed) ?? pods.flatMap((pod) => withOrdinal(pod, ordinal) ?? []).find(isNamed);
}

/** Returns the pod that is like this one, but has another number. */
function withOrdinal(pod: ServerPod, ordinal: string | undefined): ServerPod | undefined {
  if (ordinal === undefined) return undefined;
  const name = pod.name.replace(/(?<!\d)\d+$/, ordinal);
  const dnsName = pod.dnsName?.startsWith(`${pod.name}.`) ? pod.dnsName.replace(pod.name, name) : undefined;
  return { ...pod, name, dnsName };
}

/** Returns the pods that a StatefulSet should have, so that a missing pod counts as a member that is down. */
export function podsOfStatefulSet(set: StatefulSet, choice: LayoutChoice): ServerPod[] {
  const { metadata, spec } = set;
  const layout = readLayout(spec.template.spec, choice, `StatefulSet "${metadata.name}"`);
  return listMemberPods(set).map((name) => ({
    name,
    ...layout,
    dnsName: toDnsName(name, spec.serviceName, metadata.namespace),
  }));
}

export function toServerPod({ metadata, spec }: Pod, choice: LayoutChoice): ServerPod {
  const { name, namespace } = metadata;
  const layout = readLayout(spec, choice, `pod "${name}"`);
  return { name, ...layout, dnsName: toDnsName(spec.hostname ?? name, spec.subdomain, namespace) };
}

function readLayout(spec: PodSpec, choice: LayoutChoice, owner: string): Omit<ServerPod, 'name' | 'dnsName'> {
  const container = chooseContainer(spec, choice, owner);
  return { container: container.name, ...chooseClientPort(container, choice, owner) };
}

function toDnsName(host: string, service: string | undefined, namespace: string | undefined): string | undefined {
  return service && namespace ? `${host}.${service}.${namespace}.svc.cluster.local` : undefined;
}
