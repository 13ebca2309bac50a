/**
 * Converts the containers in a Docker engine's list and inspect responses to zkd's types (Docker Engine API 1.41).
 * Pure. The types for the JSON are defined here, and every field that some engine version omits is optional.
 */
import { posix } from 'node:path';
import { reasonOf } from './errors.js';
import { CONTAINER_STATES } from '../containers.js';
import type {
  ContainerDetails,
  ContainerHealth,
  ContainerNetwork,
  ContainerState,
  ContainerSummary,
  HealthCheck,
  Labels,
} from '../engine.js';
import { toPortBindings, exposedPorts, listedPorts, publishedPorts, type ListedPorts, type PortMap } from './ports.js';

type Nullable<T> = T | null | undefined;
interface Endpoint {
  readonly NetworkID?: string;
  readonly IPAddress?: string;
  readonly Gateway?: string;
  readonly Aliases?: Nullable<readonly string[]>;
  readonly Links?: Nullable<readonly string[]>;
  readonly IPAMConfig?: Nullable<{ IPv4Address?: string; IPv6Address?: string }>;
}
type Networks = Nullable<Record<string, Endpoint>>;
type Mounts = Nullable<readonly { Type?: string; Name?: string; Source?: string; Destination: string }[]>;

/** An entry of `GET /containers/json`. */
export interface ListedContainer {
  readonly Id: string;
  readonly Names: Nullable<readonly string[]>;
  readonly Image: string;
  readonly ImageID: string;
  readonly Labels?: Nullable<Labels>;
  readonly State: string;
  /** A text such as `Up 3 minutes (healthy)` or `Exited (1) 2 hours ago`. Podman leaves out the health. */
  readonly Status?: string;
  readonly Created: number;
  readonly Ports?: ListedPorts;
  readonly NetworkSettings?: Nullable<{ Networks?: Networks }>;
  readonly HostConfig?: { readonly NetworkMode?: string };
  readonly Mounts?: Mounts;
}

/** `GET /containers/{id}/json`. */
export interface InspectedContainer {
  readonly Id: string;
  readonly Name: string;
  readonly Image: string;
  readonly Created: string;
  readonly RestartCount?: number;
  readonly State: {
    readonly Status: string;
    readonly ExitCode: number;
    readonly OOMKilled?: boolean;
    readonly Error?: string;
    readonly StartedAt: string;
    readonly FinishedAt: string;
    readonly Health?: Nullable<{ Status?: string; Log?: Nullable<readonly HealthCheckResult[]> }>;
  };
  readonly Config: {
    readonly Image: string;
    readonly Labels?: Nullable<Labels>;
    readonly Env?: Nullable<readonly string[]>;
    readonly Hostname?: string;
    readonly User?: string;
    readonly WorkingDir?: string;
    readonly Tty?: boolean;
    readonly StopSignal?: string;
    /** In seconds. */
    readonly StopTimeout?: Nullable<number>;
    readonly Healthcheck?: Nullable<HealthCheckConfig>;
    readonly ExposedPorts?: Nullable<Record<string, unknown>>;
    /** podman 4 reports a string. */
    readonly Entrypoint?: Nullable<readonly string[] | string>;
    readonly Cmd?: Nullable<readonly string[]>;
  };
  readonly HostConfig: {
    readonly Memory?: number;
    readonly RestartPolicy?: Nullable<{ Name?: string }>;
    readonly PortBindings?: PortMap;
    readonly NetworkMode?: string;
    readonly PidMode?: string;
    readonly AutoRemove?: boolean;
    readonly Mounts?: Nullable<readonly { Target: string; VolumeOptions?: Nullable<{ Subpath?: string }> }[]>;
    readonly Tmpfs?: Nullable<Record<string, string>>;
  };
  readonly NetworkSettings: { readonly Ports?: PortMap; readonly Networks?: Networks };
  readonly Mounts?: Mounts;
}

/** The durations are in nanoseconds. */
interface HealthCheckConfig {
  readonly Test?: Nullable<readonly string[]>;
  readonly Interval?: number;
  readonly Timeout?: number;
  readonly StartPeriod?: number;
  readonly Retries?: number;
}

interface HealthCheckResult {
  readonly Start: string;
  readonly End?: string;
  readonly ExitCode: number;
  readonly Output?: string;
}

/** Converts a listed container. */
export function toContainerSummary(listed: ListedContainer): ContainerSummary {
  return {
    id: listed.Id,
    // A container has exactly one name without a second slash. Legacy links add others.
    name: stripLeadingSlash(listed.Names?.find((name) => name.lastIndexOf('/') === 0) ?? listed.Names?.[0] ?? ''),
    image: listed.Image,
    imageId: listed.ImageID,
    labels: listed.Labels ?? {},
    state: toContainerState(listed.State),
    exitCode: parseExitCode(listed.Status ?? ''),
    createdAt: new Date(listed.Created * 1000).toISOString(),
    ports: publishedPorts(listed.Ports),
    exposedPorts: listedPorts(listed.Ports),
    networks: toNetworks(listed.NetworkSettings?.Networks),
    networkMode: listed.HostConfig?.NetworkMode ?? '',
    volumes: toVolumes(listed.Mounts),
    health: toContainerHealth(/\((?:health: )?(healthy|unhealthy|starting)\)$/.exec(listed.Status ?? '')?.[1]),
  };
}

function parseExitCode(status: string): number | null {
  const code = /^(?:Exited|Restarting) \((-?\d+)\)/.exec(status)?.[1];
  return code === undefined ? null : Number(code);
}

/** The engine lists those of `--tmpfs` apart from those of `--mount`. */
function listTmpfsMounts({ HostConfig: host, Mounts: mounts }: InspectedContainer): string[] {
  const listed = (mounts ?? []).filter(({ Type }) => Type === 'tmpfs').map(({ Destination }) => Destination);
  return [...Object.keys(host.Tmpfs ?? {}), ...listed];
}

/** The engine reports the subpath of a volume only with the requested mounts. */
function listMountSources({ HostConfig: host, Mounts: mounts }: InspectedContainer): Record<string, string> {
  const entries = (mounts ?? []).map(({ Destination, Name, Source }): [string, string] => {
    const requested = host.Mounts?.find(({ Target }) => posix.resolve('/', Target) === Destination);
    return [Destination, [Name || Source, requested?.VolumeOptions?.Subpath].filter(Boolean).join('/')];
  });
  return Object.fromEntries(entries.filter(([, source]) => source !== ''));
}

/** Converts an inspected container. */
export function toContainerDetails(inspected: InspectedContainer): ContainerDetails {
  const { State: state, Config: config, HostConfig: host, NetworkSettings: net } = inspected;
  const startedAt = parseTimestamp(state.StartedAt);
  const reportedState = toContainerState(state.Status);
  // After a power failure, podman 4 reports containers that were running as "created".
  const status = reportedState === 'created' && startedAt !== null ? 'exited' : reportedState;
  return {
    id: inspected.Id,
    name: stripLeadingSlash(inspected.Name),
    image: config.Image,
    imageId: inspected.Image,
    labels: config.Labels ?? {},
    state: status,
    createdAt: toUtc(inspected.Created),
    ports: toPortBindings(net.Ports),
    exposedPorts: exposedPorts(net.Ports),
    networks: toNetworks(net.Networks),
    networkMode: host.NetworkMode ?? '',
    volumes: toVolumes(inspected.Mounts),
    restarts: inspected.RestartCount ?? 0,
    exitCode: status === 'running' || status === 'paused' || status === 'created' ? null : state.ExitCode,
    outOfMemory: state.OOMKilled ?? false,
    startError: state.Error ?? '',
    startErrorReason: state.Error ? reasonOf(state.Error) : undefined,
    startedAt,
    finishedAt: parseTimestamp(state.FinishedAt),
    restartPolicy: host.RestartPolicy?.Name || 'no',
    health: status === 'running' ? toContainerHealth(state.Health?.Status) : null,
    env: Object.fromEntries((config.Env ?? []).map(parseEnvEntry)),
    hostname: config.Hostname ?? '',
    networkAliases: aliasesByNetwork(net.Networks),
    user: config.User ?? '',
    memoryBytes: host.Memory ?? 0,
    tty: config.Tty ?? false,
    declaredPorts: exposedPorts(config.ExposedPorts),
    stopSignal: config.StopSignal || 'SIGTERM',
    lastHealthCheck: toLastHealthCheck(state.Health?.Log?.at(-1)),
    healthCheck: toHealthCheck(config.Healthcheck),
    hasOwnPidNamespace: !host.PidMode,
    autoRemove: host.AutoRemove,
    bindMounts: inspected.Mounts?.filter(({ Type }) => Type === 'bind').map(({ Destination }) => Destination),
    mountSources: listMountSources(inspected),
    tmpfsMounts: listTmpfsMounts(inspected),
    workingFolder: config.WorkingDir || undefined,
    entrypoint: config.Entrypoint ? [config.Entrypoint].flat() : undefined,
    command: config.Cmd ?? [],
    configuredPorts: toPortBindings(host.PortBindings),
  };
}

const aliasesByNetwork = (attached: Networks): ContainerDetails['networkAliases'] =>
  Object.fromEntries(Object.entries(attached ?? {}).map(([name, { Aliases }]) => [name, Aliases ?? []]));

const toContainerHealth = (text: string | undefined): ContainerHealth | null =>
  text === 'healthy' || text === 'unhealthy' || text === 'starting' ? text : null;

function toHealthCheck(check: Nullable<HealthCheckConfig>): HealthCheck | undefined {
  if (!check?.Test) return undefined;
  return {
    test: check.Test as HealthCheck['test'],
    intervalMs: (check.Interval ?? 0) / 1e6,
    timeoutMs: (check.Timeout ?? 0) / 1e6,
    startPeriodMs: (check.StartPeriod ?? 0) / 1e6,
    retries: check.Retries ?? 0,
  };
}

function toLastHealthCheck(last: HealthCheckResult | undefined): ContainerDetails['lastHealthCheck'] {
  if (!last) return null;
  const endedAt = last.End === undefined ? undefined : toUtc(last.End);
  return { startedAt: toUtc(last.Start), endedAt, hasPassed: last.ExitCode === 0, output: last.Output };
}

/**
 * Converts a time from the engine to UTC and keeps the nanoseconds. The engine reports the times of networks and
 * volumes in its local time zone.
 */
export function toUtc(time: string): string {
  const match = /^(.*?)(\.\d+)?([+-]\d\d:\d\d)$/.exec(time);
  if (match === null) return time;
  const [, localTime = '', fraction = '', offset = ''] = match;
  const wholeSeconds = new Date(`${localTime}${offset}`).toISOString().slice(0, 19);
  return `${wholeSeconds}${fraction}Z`;
}

/** Converts an environment to `K=V` strings. */
export function formatEnv(env: Readonly<Record<string, string>>): string[] {
  return Object.entries(env).map(([name, value]) => `${name}=${value}`);
}

/** Splits `NAME=value` into a pair. */
export function parseEnvEntry(text: string): [string, string] {
  const equals = text.indexOf('=');
  return equals === -1 ? [text, ''] : [text.slice(0, equals), text.slice(equals + 1)];
}

function toNetworks(attached: Networks): ContainerNetwork[] {
  return Object.entries(attached ?? {}).map(([name, { NetworkID, IPAddress, Gateway, IPAMConfig, Links }]) => {
    const fixedAddress = IPAMConfig?.IPv4Address || IPAMConfig?.IPv6Address;
    const address = IPAddress ?? '';
    // A stopped container may keep the id of a deleted network.
    return {
      name,
      id: address === '' ? '' : (NetworkID ?? ''),
      address,
      ...(Gateway ? { gateway: Gateway } : {}),
      ...(fixedAddress ? { fixedAddress } : {}),
      ...(Links?.length ? { hasLinks: true } : {}),
    };
  });
}

function toVolumes(mounts: Mounts): Record<string, string> {
  const named = (mounts ?? []).flatMap(({ Type, Name, Destination }) =>
    Type === 'volume' && Name ? [[Destination, Name] as const] : [],
  );
  return Object.fromEntries(named);
}

function toContainerState(text: string): ContainerState {
  return CONTAINER_STATES.find((state) => state === text) ?? 'dead';
}

function stripLeadingSlash(name: string): string {
  return name.replace(/^\//, '');
}

function parseTimestamp(time: string): string | null {
  return time === '' || time.startsWith('0001-01-01') ? null : toUtc(time);
}
