/** Converts a pod and its events to the runtime state of its server. Pure. */
import { Redactor } from '../../runtime/text/redact.js';
import {
  Unavailable,
  type ContainerExit,
  type PodObstacle,
  type PodState,
  type ProbeFailure,
  type ServerRuntime,
} from '../access/index.js';
import type { ContainerStatus, Explained, KubeEvent, Pod } from './objects.js';
import { findHeap, findMemoryLimit, findMounts, readVariables } from './pod-spec.js';
import { suggestKubectl } from './scope.js';
import type { ServerPod, Workload } from './workload.js';

export interface PodReport {
  /** Undefined if the pod does not exist. */
  readonly pod: Pod | undefined;
  /** The warnings in the pod's namespace. */
  readonly warnings: readonly KubeEvent[] | Unavailable;
}

const MAX_DETAIL_LENGTH = 300;
const IMAGE_REASON = /Image|^RegistryUnavailable$/;
const STARTING_REASONS = ['ContainerCreating', 'PodInitializing'];
const PROBE_MESSAGE = /^(Liveness|Readiness|Startup) probe (?:failed|errored[^:]*):?(.*)$/s;

export function toPodRuntime(server: ServerPod, workload: Workload, { pod, warnings }: PodReport): ServerRuntime {
  const { name } = server;
  const container = pod?.spec.containers.find((candidate) => candidate.name === server.container) ?? { name };
  const status = pod && findContainerStatus(pod, server);
  const events = warnings instanceof Unavailable ? [] : warnings.toSorted((a, b) => timeOf(a) - timeOf(b));
  const ownEvents = events.filter(({ involvedObject }) => pod && involvedObject.uid === pod.metadata.uid);
  const running = status?.state?.running;
  const lastExit = findLastExit(status);
  const state: PodState = {
    obstacle: pod ? findObstacle(pod, status, ownEvents) : explainMissingPod(name, events),
    startedAtMs: running && Date.parse(running.startedAt ?? ''),
    readySinceMs: pod && findReadyTime(pod),
    lastExit,
    probeFailures: warnings instanceof Unavailable ? warnings : findProbeFailures(ownEvents, server),
    heap: findHeap(container),
    mounts: pod ? findMounts(container, pod.spec) : [],
    container: server.container,
    suggestKubectl: (args) => suggestKubectl(workload, args),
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

/** Returns a text of Kubernetes on one line. It may quote a command or its output, so secrets are redacted. */
function toDetail(text: string | undefined): string | undefined {
  const line = new Redactor([])
    .text(text ?? '')
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/\.$/, '');
  if (line === '') return undefined;
  return line.length > MAX_DETAIL_LENGTH ? `${line.slice(0, MAX_DETAIL_LENGTH)}...` : line;
}

const detailOf = (source: Explained | undefined): string | undefined => toDetail(source?.message ?? source?.reason);

function findReadyTime({ status }: Pod): number | undefined {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.status === 'True' ? Date.parse(ready.lastTransitionTime ?? '') : undefined;
}

function findLastExit(status: ContainerStatus | undefined): ContainerExit | undefined {
  const exit = status?.state?.terminated ?? status?.lastState?.terminated;
  if (!exit) return undefined;
  return {
    code: exit.exitCode,
    isOutOfMemory: exit.reason === 'OOMKilled',
    atMs: Date.parse(exit.finishedAt ?? '') || 0,
    detail: toDetail(exit.message),
  };
}

function explainMissingPod(name: string, events: readonly KubeEvent[]): PodObstacle {
  const failure = events.findLast(
    ({ reason, message }) => reason === 'FailedCreate' && message?.includes(` Pod ${name} `),
  );
  return { kind: 'missing', detail: detailOf(failure) };
}

function findObstacle(
  pod: Pod,
  status: ContainerStatus | undefined,
  events: readonly KubeEvent[],
): PodObstacle | undefined {
  if (pod.metadata.deletionTimestamp) return { kind: 'terminating', detail: undefined };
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
