/** The signs by which Kubernetes shows that a pod's node, or that of its volume, cannot be reached. Pure. */
import type { KubeNode, PersistentVolume, Pod, PodCondition } from './objects.js';

export class LostNode {
  constructor(
    /** Completes "the node ...". If the name is unknown, this is "of CLAIM". */
    readonly name: string,
    /** A pod is pending if only its volume is on the node. */
    readonly holds: 'pod' | 'volume',
    /** Whether zkd has read the node, and has not only inferred its state from the pod. */
    readonly isConfirmed: boolean,
  ) {}

  get cause(): string {
    const state = this.isConfirmed ? 'cannot be reached' : 'seems to be unreachable';
    return this.holds === 'pod'
      ? `its pod is on the node ${this.name}, which ${state}`
      : `its pod is pending, because its volume is on the node ${this.name}, which ${state}`;
  }
}

/** The scheduler's message has had both forms. */
const VOLUME_CONFLICT = /volume node affinity conflict|PersistentVolume's node affinity/;
const FULL_OR_CORDONED = /Insufficient|Too many pods|were unschedulable|-pressure/;
const UNREACHABLE_TAINT = 'node.kubernetes.io/unreachable';
/** The drivers of local disks have their own labels, such as `topology.topolvm.io/node`. */
const NODE_LABEL = /\/(hostname|node|nodename|nodeid)$/;

const findCondition = ({ status }: Pod | KubeNode, name: string): PodCondition | undefined =>
  status?.conditions?.find(({ type }) => type === name);

const readSchedulingFailure = (pod: Pod): string => findCondition(pod, 'PodScheduled')?.message ?? '';

/** A kubelet that still reports a problem sets `False` instead. */
export const isSilent = (node: KubeNode): boolean => findCondition(node, 'Ready')?.status === 'Unknown';

/** The kubelet gives a reason for a pod that is not ready. The controller that has noticed a lost node gives none. */
export function isMarkedByNodeController(pod: Pod): boolean {
  const ready = findCondition(pod, 'Ready');
  const hasReadyContainers = findCondition(pod, 'ContainersReady')?.status === 'True';
  return ready?.status === 'False' && ready.reason === undefined && hasReadyContainers;
}

export const waitsForNodeOfVolume = (pod: Pod): boolean => VOLUME_CONFLICT.test(readSchedulingFailure(pod));

/** The scheduler only counts the nodes for each reason, so any of them may be the one with the volume. */
export function mayWaitForIntactNode(pod: Pod): boolean {
  const message = readSchedulingFailure(pod);
  return FULL_OR_CORDONED.test(message) && !message.includes(UNREACHABLE_TAINT);
}

/** Returns the label of the only node that can use a volume. A volume of a whole zone has none. */
export function findNodeLabel({ spec }: PersistentVolume): { key: string; value: string } | undefined {
  const [term, ...alternatives] = spec.nodeAffinity?.required?.nodeSelectorTerms ?? [];
  const rule = term?.matchExpressions?.find(({ key, operator }) => operator === 'In' && NODE_LABEL.test(key));
  const [value, ...others] = rule?.values ?? [];
  if (!rule || value === undefined || alternatives.length > 0 || others.length > 0) return undefined;
  return { key: rule.key, value };
}

/** Returns the claims that were created for this pod. Any other may be shared. */
export const listOwnClaims = ({ metadata, spec }: Pod): string[] =>
  (spec.volumes ?? [])
    .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
    .filter((claim) => claim.endsWith(`-${metadata.name}`));
