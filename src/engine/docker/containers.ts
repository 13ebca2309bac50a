/**
 * Converts containers between zkd's types and a Docker engine's JSON. Pure. The types for the JSON are defined here,
 * and every field that some engine version omits is optional. Formats: Docker Engine API 1.41 (create, list, inspect,
 * events).
 */
import type {
  ContainerDetails,
  ContainerHealth,
  ContainerNetwork,
  ContainerSpec,
  ContainerState,
  ContainerSummary,
  EngineEvent,
  HealthCheck,
  Labels,
  VolumeMount,
} from '../engine.js';
import { toHostLimits } from './limits.js';
import {
  toPortBindings,
  exposedPorts,
  listedPorts,
  toPortMap,
  publishedPorts,
  type ListedPorts,
  type PortMap,
} from './ports.js';

type Nullable<T> = T | null | undefined;
interface Endpoint {
  readonly NetworkID?: string;
  readonly IPAddress?: string;
  readonly Gateway?: string;
  readonly Aliases?: Nullable<readonly string[]>;
  readonly IPAMConfig?: Nullable<{ IPv4Address?: string; IPv6Address?: string }>;
}
type Networks = Nullable<Record<string, Endpoint>>;
type Mounts = Nullable<readonly { Type?: string; Name?: string | undefined; Destination: string }[]>;

/** An entry of `GET /containers/json`. */
export interface ListedContainer {
  readonly Id: string;
  readonly Names: Nullable<readonly string[]>;
  readonly Image: string;
  readonly ImageID: string;
  readonly Labels?: Nullable<Labels>;
  readonly State: string;
  /** A text such as `Up 3 minutes (healthy)`. It is the only field of a listing that contains the health. */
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
    readonly Tty?: boolean;
    readonly StopSignal?: string;
    readonly ExposedPorts?: Nullable<Record<string, unknown>>;
    readonly Cmd?: Nullable<readonly string[]>;
  };
  readonly HostConfig: {
    readonly Memory?: number;
    readonly RestartPolicy?: Nullable<{ Name?: string }>;
    readonly PortBindings?: PortMap;
    readonly NetworkMode?: string;
    readonly PidMode?: string;
  };
  readonly NetworkSettings: { readonly Ports?: PortMap; readonly Networks?: Networks };
  readonly Mounts?: Mounts;
}

interface HealthCheckResult {
  readonly Start: string;
  readonly ExitCode: number;
}

/** A line of `GET /events`. */
export interface EventMessage {
  readonly Type: string;
  readonly Action: string;
  readonly Actor: { readonly ID: string; readonly Attributes?: Nullable<Record<string, string>> };
  readonly time: number;
  /** Only podman has this field. Docker's action ends with the result: `health_status: healthy`. */
  readonly HealthStatus?: string;
}

/** Returns the body of the request that creates a container and its missing volumes. */
export function toCreateBody(spec: ContainerSpec): Record<string, unknown> {
  const ports = spec.ports ?? [];
  return omitUndefined({
    Image: spec.image,
    Entrypoint: spec.entrypoint,
    Cmd: spec.command,
    Env: spec.env && formatEnv(spec.env),
    Labels: spec.labels,
    Hostname: spec.hostname,
    User: spec.user,
    Healthcheck: spec.healthCheck && toHealthCheckBody(spec.healthCheck),
    ExposedPorts: Object.fromEntries(ports.map(({ containerPort }) => [`${containerPort}/tcp`, {}])),
    HostConfig: omitUndefined({
      Mounts: spec.mounts?.map(toMountBody),
      Tmpfs: spec.tmpfs,
      RestartPolicy: omitUndefined({
        Name: spec.restart ?? 'no',
        MaximumRetryCount: spec.restart === 'on-failure' ? spec.restartRetries : undefined,
      }),
      ...toHostLimits(spec),
      CapDrop: spec.dropAllCapabilities === true ? ['ALL'] : undefined,
      CapAdd: spec.addedCapabilities,
      AutoRemove: spec.autoRemove,
      SecurityOpt: spec.noNewPrivileges === true ? ['no-new-privileges:true'] : undefined,
      LogConfig: spec.logRotation && {
        Type: 'json-file',
        Config: { 'max-size': String(spec.logRotation.maxSizeBytes), 'max-file': String(spec.logRotation.maxFiles) },
      },
      NetworkMode: spec.network,
      PortBindings: toPortMap(ports),
    }),
    // Podman rejects these settings for a container that has no network of its own.
    NetworkingConfig:
      spec.network === undefined || /^(none$|container:)/.test(spec.network)
        ? undefined
        : { EndpointsConfig: { [spec.network]: endpointSettings(spec.network, spec) } },
  });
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
    createdAt: new Date(listed.Created * 1000).toISOString(),
    ports: publishedPorts(listed.Ports),
    exposedPorts: listedPorts(listed.Ports),
    networks: toNetworks(listed.NetworkSettings?.Networks),
    networkMode: listed.HostConfig?.NetworkMode ?? '',
    volumes: toVolumes(listed.Mounts),
    health: toContainerHealth(/\((?:health: )?(healthy|unhealthy|starting)\)$/.exec(listed.Status ?? '')?.[1]),
  };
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
    hasOwnPidNamespace: !host.PidMode,
    command: config.Cmd ?? [],
    configuredPorts: toPortBindings(host.PortBindings),
  };
}

const aliasesByNetwork = (attached: Networks): ContainerDetails['networkAliases'] =>
  Object.fromEntries(Object.entries(attached ?? {}).map(([name, { Aliases }]) => [name, Aliases ?? []]));

const toContainerHealth = (text: string | undefined): ContainerHealth | null =>
  text === 'healthy' || text === 'unhealthy' || text === 'starting' ? text : null;

function toLastHealthCheck(last: HealthCheckResult | undefined): ContainerDetails['lastHealthCheck'] {
  return last ? { startedAt: toUtc(last.Start), hasPassed: last.ExitCode === 0 } : null;
}

/**
 * Converts a line of the event stream. The nanoseconds are read from the line itself, because they exceed 2^53 and the
 * JSON parser rounds them.
 */
export function toEngineEvent(message: EventMessage, line: string): EngineEvent {
  const nanoseconds = /"timeNano":\d+(\d{9})\}$/.exec(line)?.[1] ?? '000000000';
  return {
    time: `${new Date(message.time * 1000).toISOString().slice(0, 19)}.${nanoseconds}Z`,
    type: message.Type,
    action: actionOf(message),
    id: message.Actor.ID,
    attributes: message.Actor.Attributes ?? {},
  };
}

/** Returns the action of an event as Docker names it. Podman uses different names for some container events. */
function actionOf({ Type, Action, HealthStatus }: EventMessage): string {
  if (Type !== 'container') return Action;
  if (Action === 'health_status' && HealthStatus !== undefined) return `health_status: ${HealthStatus}`;
  return Action === 'remove' ? 'destroy' : Action;
}

/**
 * Converts an engine's time to UTC and keeps the nanoseconds. Networks and volumes have times in the engine's time
 * zone.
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

/**
 * Returns the settings of a network endpoint. Docker 20.10.24 replaces a network's id with its name at creation. If two
 * networks have that name, the start fails as ambiguous unless the id is repeated here.
 */
function endpointSettings(network: string, { networkAliases }: ContainerSpec): Record<string, unknown> {
  return omitUndefined({ Aliases: networkAliases, NetworkID: /^[0-9a-f]{64}$/.test(network) ? network : undefined });
}

function toMountBody({ volume, hostPath, target, labels, noCopy, readOnly }: VolumeMount): Record<string, unknown> {
  const mount = { Target: target, ReadOnly: readOnly };
  if (hostPath !== undefined) return omitUndefined({ ...mount, Type: 'bind', Source: hostPath });
  return omitUndefined({
    ...mount,
    Type: 'volume',
    Source: volume,
    VolumeOptions: omitUndefined({ NoCopy: noCopy, Labels: labels }),
  });
}

function toHealthCheckBody({
  test,
  intervalMs,
  timeoutMs,
  startPeriodMs,
  retries,
}: HealthCheck): Record<string, unknown> {
  const nanoseconds = (ms: number | undefined): number | undefined => (ms === undefined ? undefined : ms * 1e6);
  const times = {
    Interval: nanoseconds(intervalMs),
    Timeout: nanoseconds(timeoutMs),
    StartPeriod: nanoseconds(startPeriodMs),
  };
  return omitUndefined({ Test: test, ...times, Retries: retries });
}

function toNetworks(attached: Networks): ContainerNetwork[] {
  return Object.entries(attached ?? {}).map(([name, { NetworkID, IPAddress, Gateway, IPAMConfig }]) => {
    const fixedAddress = IPAMConfig?.IPv4Address || IPAMConfig?.IPv6Address;
    const address = IPAddress ?? '';
    // A stopped container may keep the id of a deleted network.
    return {
      name,
      id: address === '' ? '' : (NetworkID ?? ''),
      address,
      ...(Gateway ? { gateway: Gateway } : {}),
      ...(fixedAddress ? { fixedAddress } : {}),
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
  const known: readonly string[] = [
    'created',
    'running',
    'paused',
    'restarting',
    'removing',
    'exited',
    'dead',
  ] satisfies ContainerState[];
  return known.includes(text) ? (text as ContainerState) : 'dead';
}

function stripLeadingSlash(name: string): string {
  return name.replace(/^\//, '');
}

function parseTimestamp(time: string): string | null {
  return time === '' || time.startsWith('0001-01-01') ? null : toUtc(time);
}

/** Removes the keys whose value is undefined. */
function omitUndefined(body: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(body).filter(([, value]) => value !== undefined));
}
