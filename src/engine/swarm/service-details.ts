/** Converts services, tasks and hosts of a swarm to the containers of the engine's interface. Pure. */
import { ZkdError } from '../../errors.js';
import { compare } from '../../runtime/compare.js';
import { toUtc, parseEnvEntry } from '../docker/containers.js';
import type { ContainerDetails, ContainerState } from '../engine.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { SwarmHost } from './placement.js';
import { SERVICE_LABEL } from './service-body.js';
import type { ServiceSpec, SwarmNode, SwarmService, SwarmTask } from './swarm-json.js';

export function toSwarmHost(
  { ID, Spec, Description, Status, ManagerStatus }: SwarmNode,
  localNodeId: string | undefined,
): SwarmHost {
  const managerAddress = ManagerStatus?.Addr?.replace(/:\d+$/, '');
  return {
    id: ID,
    name: Description.Hostname,
    address: !Status.Addr || Status.Addr === '0.0.0.0' ? (managerAddress ?? '') : Status.Addr,
    unavailableReason: unavailableReasonOf(Status.State, Spec.Availability),
    isManager: Boolean(ManagerStatus),
    isLocal: ID === localNodeId,
    labels: Spec.Labels ?? {},
  };
}

function unavailableReasonOf(state: string, availability: string): string | null {
  if (state !== 'ready') return state === 'down' ? 'down' : `in the state "${state}"`;
  if (availability === 'active') return null;
  return availability === 'drain' ? 'drained' : 'paused';
}

/** Sorts tasks from newest to oldest. A task is never restarted, so the newest one has the current container. */
export const compareNewestFirst = (a: SwarmTask, b: SwarmTask): number => compare(b.CreatedAt, a.CreatedAt);

export const isRunning = ({ Status }: SwarmTask): boolean => Status.State === 'running';
/** States in which a task has a container that may run, or is going to have one. */
const ACTIVE_STATES = ['new', 'pending', 'assigned', 'accepted', 'preparing', 'ready', 'starting', 'running'];
export const isActive = ({ Status }: SwarmTask): boolean => ACTIVE_STATES.includes(Status.State);
const hasFailed = ({ Status }: SwarmTask): boolean => ['failed', 'rejected'].includes(Status.State);

/** Returns the name of a volume without the random suffix that it has on its host. */
export const volumeNameOf = (source: string): string => source.replace(/\.[0-9a-f]+$/, '');

export const shouldRun = ({ Spec }: SwarmService): boolean => (Spec.Mode?.Replicated?.Replicas ?? 0) > 0;

/** Whether the manager will delete a task without waiting for its host. */
export function isAboutToBeDeleted(task: SwarmTask, service: SwarmService): boolean {
  if (task.DesiredState === 'remove') return !task.NodeID || !isActive(task);
  // The task of a lost host is never assigned. The manager marks it only shortly after the service was stopped.
  return !task.NodeID && !shouldRun(service) && task.DesiredState !== 'shutdown';
}

/** Returns the host that a service is pinned to, or undefined if that host has left the swarm. */
export const findHostOf = ({ Labels }: ServiceSpec, hosts: readonly SwarmHost[]): SwarmHost | undefined =>
  hosts.find(({ id }) => id === Labels?.[SERVICE_LABEL.host]);

/** The container details that do not apply to a service, or that a manager does not report. */
const UNREPORTED_DETAILS = {
  exposedPorts: [],
  health: null,
  outOfMemory: false,
  startError: '',
  finishedAt: null,
  tty: false,
  declaredPorts: [],
  stopSignal: 'SIGTERM',
  lastHealthCheck: null,
  hasOwnPidNamespace: true,
  networkAliases: {},
} as const satisfies Partial<ContainerDetails>;

/** Describes a service as a container, given the service's tasks and the host that it is pinned to. */
export function toServiceDetails(
  service: SwarmService,
  tasks: readonly SwarmTask[],
  host: SwarmHost | undefined,
): ContainerDetails {
  const { Spec: spec } = service;
  const { ContainerSpec: container, Resources, RestartPolicy } = spec.TaskTemplate;
  const labels = spec.Labels ?? {};
  const started = labels[SERVICE_LABEL.started] ?? null;
  const [newest, ...older] = [...tasks].sort(compareNewestFirst);
  const failures = tasks.filter((task) => hasFailed(task) && started !== null && task.CreatedAt >= started);
  const state = stateOf(service, newest, failures.length);
  const swarmError = shouldRun(service) ? swarmErrorOf(newest, host) : undefined;
  const lastFinished = [newest, ...older].find((task) => task && !isActive(task));
  const mounts = (container.Mounts ?? []).filter(({ Type }) => Type === 'volume');
  const ports = (spec.EndpointSpec?.Ports ?? []).map(({ TargetPort, PublishedPort }) => ({
    containerPort: TargetPort,
    hostAddress: '0.0.0.0',
    hostPort: PublishedPort,
  }));
  const network = labels[SERVICE_LABEL.network] ?? '';
  const isUp = state === 'running';
  return {
    ...UNREPORTED_DETAILS,
    id: service.ID,
    name: spec.Name,
    image: container.Image,
    imageId: container.Image,
    labels: Object.fromEntries(Object.entries(labels).filter(([key]) => !isInternalLabel(key))),
    state,
    createdAt: toUtc(service.CreatedAt),
    ports: isUp ? ports : [],
    networks: [{ name: network, id: '', address: '' }],
    networkMode: network,
    volumes: Object.fromEntries(mounts.map(({ Source = '', Target }) => [Target, volumeNameOf(Source)])),
    ...(swarmError === undefined ? {} : { swarmError }),
    restarts: failures.length,
    exitCode: isUp ? null : (lastFinished?.Status.ContainerStatus?.ExitCode ?? null),
    startedAt: started === null ? null : (newest?.Status.Timestamp ?? started),
    restartPolicy: RestartPolicy?.Condition === 'any' ? 'unless-stopped' : 'no',
    env: Object.fromEntries((container.Env ?? []).map(parseEnvEntry)),
    hostname: container.Hostname ?? '',
    user: container.User ?? '',
    memoryBytes: Resources?.Limits?.MemoryBytes ?? 0,
    command: container.Args ?? [],
    configuredPorts: ports,
  };
}

const isInternalLabel = (key: string): boolean => Object.values<string>(SERVICE_LABEL).includes(key);

function stateOf(service: SwarmService, newest: SwarmTask | undefined, failures: number): ContainerState {
  if (!shouldRun(service)) {
    if (newest && isRunning(newest)) return 'running';
    return service.Spec.Labels?.[SERVICE_LABEL.started] === undefined ? 'created' : 'exited';
  }
  if (newest && !isActive(newest) && service.Spec.TaskTemplate.RestartPolicy?.Condition === 'none') return 'exited';
  return failures > 0 && !(newest && isRunning(newest)) ? 'restarting' : 'running';
}

/**
 * Returns why a service may not be running. The host is checked first, because a manager keeps reporting the tasks on a
 * lost host as running.
 */
function swarmErrorOf(newest: SwarmTask | undefined, host: SwarmHost | undefined): string | undefined {
  if (!host) return 'its host is no longer in the swarm';
  const isTaskRunning = newest !== undefined && isRunning(newest);
  if (host.unavailableReason !== null && !(isTaskRunning && ['paused', 'drained'].includes(host.unavailableReason)))
    return `its host ${host.name} is ${host.unavailableReason}`;
  return !isTaskRunning && newest?.Status.Err ? `on host ${host.name}: ${newest.Status.Err}` : undefined;
}

export const onAnotherHostError = (name: string, host: SwarmHost | undefined): ZkdError =>
  new ZkdError(
    'refused',
    `Cannot access container "${name}": it is on host ${host?.name}, and only the engine on that host can access it`,
    {
      suggestions: [advice`On ${String(host?.name)}: docker exec -it $(docker ps -q ${cmd`-f name=${name}`}) bash`],
      details: { reason: 'on-another-host', host: host?.name },
    },
  );
