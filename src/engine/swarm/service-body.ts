/** Describes a container on a swarm as a service with a single task that stays on its host. Pure. */
import { formatEnv } from '../docker/containers.js';
import type { ContainerSpec } from '../engine.js';
import type { SwarmFile, SwarmPlacement } from './placement.js';
import { MIB } from '../../runtime/bytes.js';
import type { ServiceSpec } from './swarm-json.js';

/** The labels that the adapter uses internally on a service. */
export const SERVICE_LABEL = {
  host: 'zkd.swarm.host',
  network: 'zkd.swarm.network',
  /** When the container was started last; absent before its first start. */
  started: 'zkd.swarm.started',
} as const;

export interface SwarmContainerSpec extends ContainerSpec {
  readonly placement: SwarmPlacement;
}

/** The ids and names of the volumes, configs and secrets that a service refers to. */
export interface ServiceReferences {
  /** Maps each volume's name in the container specification to its actual name on the host. */
  readonly sources: ReadonlyMap<string, string>;
  readonly configs: ReadonlyMap<SwarmFile, ObjectReference>;
  readonly secret: ObjectReference;
}

export interface ObjectReference {
  readonly id: string;
  readonly name: string;
}

/** How long a server may take to shut down before the engine kills it. */
const STOP_GRACE_PERIOD_NS = 10e9;
const RESTART_DELAY_NS = 1e9;

const toFileTarget = ({ path, mode }: SwarmFile, user = '0:0'): Record<string, unknown> => {
  const [uid, gid = uid] = user.split(':');
  return { Name: path, UID: uid, GID: gid, Mode: mode };
};

/** Returns the body of the request that creates or updates a service. `replicas` is 0 or 1. */
export function toServiceBody(
  spec: SwarmContainerSpec,
  references: ServiceReferences,
  { replicas, started }: { readonly replicas: number; readonly started?: string },
): Record<string, unknown> {
  const { placement, network, networkAliases, logRotation } = spec;
  return {
    Name: spec.name,
    Labels: {
      ...spec.labels,
      [SERVICE_LABEL.host]: placement.host,
      [SERVICE_LABEL.network]: network ?? '',
      ...(started === undefined ? {} : { [SERVICE_LABEL.started]: started }),
    },
    TaskTemplate: {
      ContainerSpec: toContainerBody(spec, references),
      Resources: {
        Limits: {
          MemoryBytes: spec.memoryBytes,
          NanoCPUs: spec.cpus === undefined ? undefined : Math.round(spec.cpus * 1e9),
          Pids: spec.pidsLimit,
        },
      },
      RestartPolicy: {
        Condition: (spec.deferredRestart ?? spec.restart) === 'unless-stopped' ? 'any' : 'none',
        Delay: RESTART_DELAY_NS,
      },
      Placement: { Constraints: [`node.id==${placement.host}`] },
      Networks: [{ Target: network, Aliases: networkAliases }],
      LogDriver: logRotation && {
        Name: 'json-file',
        Options: { 'max-size': String(logRotation.maxSizeBytes), 'max-file': String(logRotation.maxFiles) },
      },
    },
    Mode: { Replicated: { Replicas: replicas } },
    UpdateConfig: { Parallelism: 1, Order: 'stop-first', FailureAction: 'pause', Monitor: RESTART_DELAY_NS },
    EndpointSpec: {
      Mode: 'dnsrr',
      Ports: (spec.ports ?? []).map(({ containerPort, hostPort }) => ({
        Protocol: 'tcp',
        TargetPort: containerPort,
        PublishedPort: hostPort,
        PublishMode: 'host',
      })),
    },
  };
}

function toContainerBody(spec: SwarmContainerSpec, references: ServiceReferences): Record<string, unknown> {
  return {
    Image: spec.image,
    Labels: spec.placement.labels,
    Command: spec.placement.entrypoint,
    Args: spec.command,
    Env: formatEnv(spec.env ?? {}),
    Hostname: spec.hostname,
    User: spec.user,
    CapabilityDrop: spec.dropAllCapabilities === true ? ['ALL'] : undefined,
    Privileges: { NoNewPrivileges: spec.noNewPrivileges === true },
    StopGracePeriod: STOP_GRACE_PERIOD_NS,
    // The DNS names of a task resolve only once it is healthy, so a check that needs other tasks would never pass.
    Healthcheck: { Test: ['NONE'] },
    // Keep DNS lookups short. If a task is down and its name has a dot, the lookup is forwarded to the name server of
    // the querying host, which may not respond.
    DNSConfig: { Options: ['timeout:1', 'attempts:1', ...(spec.dnsOptions ?? [])] },
    Mounts: toMounts(spec, references),
    ...toFileReferences(spec, references),
  };
}

function toMounts({ mounts = [], tmpfs = {} }: SwarmContainerSpec, { sources }: ServiceReferences): object[] {
  const volumeMounts = mounts.map(({ volume = '', target }) => ({
    Type: 'volume',
    Source: sources.get(volume),
    Target: target,
  }));
  const tmpfsMounts = Object.entries(tmpfs).map(([target, options]) => ({
    Type: 'tmpfs',
    Target: target,
    TmpfsOptions: tmpfsOptions(options),
  }));
  return [...volumeMounts, ...tmpfsMounts];
}

function toFileReferences(
  { placement, user }: SwarmContainerSpec,
  { configs, secret }: ServiceReferences,
): { Configs: object[]; Secrets: object[] } {
  const plainFiles = placement.files.filter(({ isSecret }) => !isSecret);
  const secretFiles = [...configs].filter(([{ isSecret }]) => isSecret);
  return {
    Configs: plainFiles.map((file) => ({
      ConfigID: configs.get(file)?.id,
      ConfigName: configs.get(file)?.name,
      File: toFileTarget(file, user),
    })),
    Secrets: [[placement.secret, secret] as const, ...secretFiles].map(([file, { id, name }]) => ({
      SecretID: id,
      SecretName: name,
      File: toFileTarget(file, user),
    })),
  };
}

/** Returns the task template of a job that runs a command with the image, host, network and mounts of a service. */
export function toSidecarTemplate(
  { TaskTemplate }: ServiceSpec,
  command: readonly string[],
  canWrite: boolean,
): { readonly ContainerSpec: { readonly Image: string } } {
  const { ContainerSpec, ...rest } = TaskTemplate;
  // Without these mounts, the engine would create anonymous volumes for the image.
  const Mounts = (ContainerSpec.Mounts ?? []).map((mount) => ({
    ...mount,
    ReadOnly: mount.Type === 'volume' && !canWrite,
  }));
  const container = { ...ContainerSpec, Mounts, Hostname: '', Command: command, Args: [] };
  const networks = (rest.Networks ?? []).map((network) => ({ ...(network as object), Aliases: [] }));
  const template = { ...rest, Networks: networks, ContainerSpec: container };
  return template;
}

/** Converts options in the format of `docker run --tmpfs`, such as `mode=1777,size=64m`. */
function tmpfsOptions(options: string): { Mode?: number; SizeBytes?: number } {
  const mode = /\bmode=([0-7]+)/.exec(options)?.[1];
  const size = /\bsize=(\d+)m/.exec(options)?.[1];
  return {
    ...(mode === undefined ? {} : { Mode: Number.parseInt(mode, 8) }),
    ...(size === undefined ? {} : { SizeBytes: Number(size) * MIB }),
  };
}
