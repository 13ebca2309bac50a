/** Converts a pod and its events to the runtime state of its server. Pure. */
import { Unavailable, type PodState, type ProbeFailure, type ServerRuntime } from '../access/index.js';
import { suggestRepair } from './repair-pod.js';
import { listOwnClaims, type LostNode } from './lost-node.js';
import type { ContainerStatus, KubeEvent, Pod } from './objects.js';
import { findObstacle } from './pod-obstacle.js';
import { findHeap, findMemoryLimit, findMounts, readVariables } from './pod-spec.js';
import { findLastExit, findReadyTime, toDetail } from './pod-status.js';
import { suggestKubectl } from './scope.js';
import type { Replicas } from './stateful-set.js';
import { suggestReplacement, suggestRollback } from './template-advice.js';
import type { ServerPod, Workload } from './workload.js';

export interface PodReport {
  /** Undefined if the pod does not exist. */
  readonly pod: Pod | undefined;
  /** The warnings in the pod's namespace. */
  readonly warnings: readonly KubeEvent[] | Unavailable;
  /** The pod's StatefulSet, if it has one and zkd has read it. */
  readonly replicas?: Replicas;
  readonly lostNode?: LostNode;
}

const PROBE_MESSAGE = /^(Liveness|Readiness|Startup) probe (?:failed|errored[^:]*):?(.*)$/s;

export function toPodRuntime(server: ServerPod, workload: Workload, report: PodReport): ServerRuntime {
  const { pod, warnings, replicas, lostNode } = report;
  const { name } = server;
  const container = pod?.spec.containers.find((candidate) => candidate.name === server.container) ?? { name };
  const status = pod && findContainerStatus(pod, server);
  const events = warnings instanceof Unavailable ? [] : warnings.toSorted((a, b) => timeOf(a) - timeOf(b));
  const ownEvents = events.filter(({ involvedObject }) => pod && involvedObject.uid === pod.metadata.uid);
  const running = status?.state?.running;
  const lastExit = findLastExit(status);
  const examined = { name, pod, status, events: pod ? ownEvents : events, replicas, lostNode };
  const state: PodState = {
    obstacle: findObstacle(examined, workload),
    placement: pod && {
      name,
      isScheduled: pod.spec.nodeName !== undefined,
      isLossConfirmed: lostNode?.isConfirmed === true,
      claims: listOwnClaims(pod),
      suggestKubectl: (args) => suggestKubectl(workload, args),
    },
    replacement: pod && replicas ? suggestReplacement(pod, replicas.set, workload) : [],
    rollback: pod && replicas && suggestRollback(pod, replicas, workload),
    startedAtMs: running && Date.parse(running.startedAt ?? ''),
    readySinceMs: pod && findReadyTime(pod),
    lastExit,
    probeFailures: warnings instanceof Unavailable ? warnings : findProbeFailures(ownEvents, server),
    heap: findHeap(container),
    mounts: pod ? findMounts(container, pod.spec) : [],
    suggestRepair: (script) =>
      suggestRepair({ server, pod, replicas, isRunning: running !== undefined }, script, workload),
    describeCommand: suggestKubectl(workload, pod ? ['describe', 'pod', name] : ['get', 'statefulsets,pods,events']),
  };
  // While a container waits for its restart, the log without --previous is that of its last run.
  const previous = running && lastExit ? ['--previous'] : [];
  return {
    name,
    state: running ? 'running' : 'stopped',
    restarts: status?.restartCount ?? 0,
    exitCode: lastExit?.code,
    isOutOfMemory: !running && lastExit?.isOutOfMemory === true,
    health: undefined,
    memoryLimitBytes: findMemoryLimit(container),
    env: readVariables(container),
    publishedPorts: [],
    anonymousVolumes: [],
    ensemble: undefined,
    logCommand: suggestKubectl(workload, ['logs', name, `--container=${server.container}`, '--tail=50', ...previous]),
    pod: state,
  };
}

export const findContainerStatus = ({ status }: Pod, { container }: ServerPod): ContainerStatus | undefined =>
  status?.containerStatuses?.find(({ name }) => name === container);

const timeOf = ({ series, lastTimestamp, eventTime }: KubeEvent): number =>
  Date.parse(series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? '') || 0;

/** Returns the last failure of each probe of the server's container. */
function findProbeFailures(events: readonly KubeEvent[], { container }: ServerPod): ProbeFailure[] {
  const failures = new Map<string, ProbeFailure>();
  for (const event of events) {
    const [, name, output] = PROBE_MESSAGE.exec(event.message ?? '') ?? [];
    if (name === undefined || event.involvedObject.fieldPath !== `spec.containers{${container}}`) continue;
    const probe = name.toLowerCase() as ProbeFailure['probe'];
    const lastAtMs = timeOf(event);
    const firstAtMs = Date.parse(event.firstTimestamp ?? '') || lastAtMs;
    failures.set(probe, { probe, detail: toDetail(output), count: event.count ?? 1, firstAtMs, lastAtMs });
  }
  return [...failures.values()];
}
