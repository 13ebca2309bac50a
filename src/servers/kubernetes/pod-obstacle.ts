/** Explains why a pod does not run its server, and what would change that. Pure. */
import { advice, type Suggestion } from '../../runtime/text/suggestion.js';
import type { PodObstacle } from '../access/index.js';
import type { LostNode } from './lost-node.js';
import type { ContainerStatus, Explained, KubeEvent, Pod, StatefulSet } from './objects.js';
import { findLastExit, toDetail } from './pod-status.js';
import { findUnfinishedRunbook } from './runbook-record.js';
import type { KubeScope } from './scope.js';
import { findUnreadyPredecessor, firstOrdinalOf, indexOfPod, listPodNames, type Replicas } from './stateful-set.js';
import { suggestLaterReplacement, suggestReplacement, suggestRollback } from './template-advice.js';

interface ExaminedPod {
  readonly name: string;
  /** Undefined if the pod does not exist. */
  readonly pod: Pod | undefined;
  /** The status of the server's container. */
  readonly status: ContainerStatus | undefined;
  /** The pod's warnings, or those of the namespace if it does not exist. The newest is the last. */
  readonly events: readonly KubeEvent[];
  readonly replicas: Replicas | undefined;
  readonly lostNode?: LostNode;
}

type Kind = Exclude<PodObstacle['kind'], 'excluded' | 'held-back' | 'lost-node'>;

interface Symptom {
  readonly kind: Kind;
  /** The explanation of Kubernetes, if it has one. */
  readonly detail?: string;
}

const TEXTS: Readonly<Record<Kind, { readonly cause: string; readonly fix?: string }>> = {
  missing: {
    cause: 'its pod does not exist',
    fix: 'Check that the StatefulSet or the operator has a replica for each configured member, and may create its pod',
  },
  terminating: { cause: 'its pod is being deleted' },
  failed: { cause: 'its pod has failed' },
  unscheduled: {
    cause: 'its pod is pending, because no node can run it',
    fix: "Provide the node or the volume that the pod waits for, or relax the pod's requests and constraints",
  },
  image: {
    cause: 'its pod cannot get its image',
    fix: "Check the image's name, the imagePullPolicy and the imagePullSecrets",
  },
  init: { cause: 'its pod is pending, because an init container fails' },
  blocked: { cause: 'its container cannot be created' },
  starting: { cause: 'its pod is starting' },
};
/** A change of the template can remove these. */
const TEMPLATE_KINDS: readonly Kind[] = ['unscheduled', 'image', 'init', 'blocked'];
const RESET_ORDINALS =
  'If a runbook was interrupted, run it again. Otherwise, set spec.ordinals and spec.replicas so that each member has a pod';
const CHECK_NODE =
  'Check that node, and delete no claim yet. The doctor has the steps for a node that is lost for good';
const IMAGE_REASON = /Image|^RegistryUnavailable$/;
const STARTING_REASONS = ['ContainerCreating', 'PodInitializing'];

const detailOf = (source: Explained | undefined): string | undefined => toDetail(source?.message ?? source?.reason);

export function findObstacle(examined: ExaminedPod, scope: KubeScope): PodObstacle | undefined {
  const { pod, lostNode } = examined;
  if (!pod) return explainMissingPod(examined, scope);
  // Such a node no longer updates the state of its pods, and never confirms their deletion.
  if (lostNode) return { kind: 'lost-node', cause: lostNode.cause, fixes: [CHECK_NODE] };
  const symptom = findSymptom(pod, examined);
  if (!symptom) return undefined;
  return toObstacle(symptom, adviseOnTemplate(symptom.kind, examined, scope));
}

function toObstacle({ kind, detail }: Symptom, templateFixes: readonly Suggestion[] = []): PodObstacle {
  const { cause, fix } = TEXTS[kind];
  return {
    kind,
    cause: detail === undefined ? cause : `${cause} (${detail})`,
    fixes: [...(fix === undefined ? [] : [fix]), ...templateFixes],
  };
}

function adviseOnTemplate(kind: Kind, { name, pod, replicas }: ExaminedPod, scope: KubeScope): Suggestion[] {
  if (!pod || !replicas || !TEMPLATE_KINDS.includes(kind)) return [];
  const replacement = suggestReplacement(pod, replicas.set, scope);
  if (replacement.length > 0) return replacement;
  const rollback = suggestRollback(pod, replicas, scope);
  const undoChange = rollback ? [advice`No pod is ready with the changed template. ${rollback}`] : [];
  return [...undoChange, suggestLaterReplacement(name, replicas.set, scope)];
}

function explainMissingPod(examined: ExaminedPod, scope: KubeScope): PodObstacle {
  const { name, replicas } = examined;
  // Kubernetes does not try to create such a pod, so any event about it is from an earlier time.
  if (replicas && !listPodNames(replicas.set).includes(name)) return explainExcludedPod(name, replicas.set, scope);
  const waitsFor = replicas && findUnreadyPredecessor(replicas, name);
  if (waitsFor === undefined) return toObstacle(findCreationFailure(examined));
  return {
    kind: 'held-back',
    cause: `its pod does not exist, and with OrderedReady, Kubernetes does not create it until ${waitsFor} is ready`,
    fixes: [],
    waitsFor,
  };
}

function explainExcludedPod(name: string, set: StatefulSet, scope: KubeScope): PodObstacle {
  const because = (cause: string, fixes: readonly Suggestion[]): PodObstacle => ({
    kind: 'excluded',
    cause: `${TEXTS.missing.cause}, because ${cause}`,
    fixes,
  });
  const runbook = findUnfinishedRunbook(set, scope);
  if (runbook) return because(runbook.cause, runbook.fixes);
  if (indexOfPod(set, name) >= 0) return toObstacle({ kind: 'missing' });
  return because(`spec.ordinals.start of its StatefulSet is ${firstOrdinalOf(set)}`, [RESET_ORDINALS]);
}

function findCreationFailure({ name, events }: ExaminedPod): Symptom {
  const failure = events.findLast(
    ({ reason, message }) => reason === 'FailedCreate' && message?.includes(` Pod ${name} `),
  );
  return { kind: 'missing', detail: detailOf(failure) };
}

function findSymptom(pod: Pod, { status, events }: ExaminedPod): Symptom | undefined {
  if (pod.metadata.deletionTimestamp) return { kind: 'terminating' };
  if (pod.status?.phase === 'Failed') return { kind: 'failed', detail: detailOf(pod.status) };
  const scheduling = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled');
  if (scheduling?.status === 'False') return { kind: 'unscheduled', detail: detailOf(scheduling) };
  if (status?.state?.running || status?.state?.terminated) return undefined;
  const waiting = status?.state?.waiting;
  if (waiting?.reason === 'CrashLoopBackOff') return undefined;
  if (waiting?.reason !== undefined && !STARTING_REASONS.includes(waiting.reason))
    return { kind: IMAGE_REASON.test(waiting.reason) ? 'image' : 'blocked', detail: detailOf(waiting) };
  const initFailure = pod.status?.initContainerStatuses?.map(describeInitFailure).find(Boolean);
  if (initFailure !== undefined) return { kind: 'init', detail: initFailure };
  // Only the events show a volume that cannot be mounted, or a network that cannot be set up.
  const warning = events.findLast(({ reason }) => reason !== 'FailedScheduling');
  return { kind: warning ? 'blocked' : 'starting', detail: detailOf(warning) };
}

function describeInitFailure(status: ContainerStatus): string | undefined {
  const { waiting, terminated } = status.state ?? {};
  if (terminated?.exitCode === 0) return undefined;
  const exit = findLastExit(status);
  if (exit && !status.state?.running) return `"${status.name}" exited with code ${exit.code}`;
  if (waiting?.reason === undefined || STARTING_REASONS.includes(waiting.reason)) return undefined;
  return `"${status.name}": ${detailOf(waiting)}`;
}
