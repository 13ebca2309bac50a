/** The part of the engine interface that describes containers: their desired settings and their current state. */
import type { EngineErrorReason } from '../reasons.js';
import type { TerminalSize } from './container-io.js';
import type { SwarmPlacement } from './swarm/placement.js';

export type Labels = Readonly<Record<string, string>>;
/** A filter on labels. `true` matches any value of a key, and a string matches only that value. */
export type LabelFilter = Readonly<Record<string, string | true>>;
export type RestartPolicy = 'no' | 'unless-stopped';
export const CONTAINER_STATES = ['created', 'running', 'paused', 'restarting', 'removing', 'exited', 'dead'] as const;
export type ContainerState = (typeof CONTAINER_STATES)[number];

/** One published TCP port. */
export interface PortBinding {
  readonly containerPort: number;
  readonly hostAddress: string;
  readonly hostPort: number;
}

/** A port that a program in a container is declared to listen on, with its published bindings. */
export interface ExposedPort {
  readonly port: number;
  readonly protocol: 'tcp' | 'udp';
  /** Empty if the port is not published. */
  readonly bindings: readonly { readonly hostAddress: string; readonly hostPort: number }[];
}

/**
 * One mount of a container. If neither `volume` nor `hostPath` is set, the engine creates an anonymous volume, which
 * can be removed together with the container.
 */
export interface VolumeMount {
  readonly volume?: string;
  /** A path on the engine's host to mount instead of a volume. If it does not exist, the error is `no-such-file`. */
  readonly hostPath?: string;
  readonly readOnly?: boolean;
  readonly target: string;
  /** Labels for a volume that this mount creates. An existing volume keeps its labels. */
  readonly labels?: Labels;
  /** Do not copy the image's content at the target into a new volume. */
  readonly noCopy?: boolean;
}

/** The health check of a container. Fields that are absent or 0 have the engine's defaults. */
export interface HealthCheck {
  /** A command with its arguments, or a line for the image's shell. */
  readonly test: readonly ['CMD', ...string[]] | readonly ['CMD-SHELL', string];
  readonly intervalMs?: number;
  readonly timeoutMs?: number;
  /** Failures within this time after the start do not count. */
  readonly startPeriodMs?: number;
  /** Number of consecutive failures that make the container unhealthy. */
  readonly retries?: number;
}

/**
 * The less common limits that `docker update` can set, in the engine's units. The common ones are fields of
 * {@link ContainerSpec}.
 */
export interface ResourceTuning {
  readonly cpuShares?: number;
  readonly cpuPeriod?: number;
  readonly cpuQuota?: number;
  readonly cpuRealtimePeriod?: number;
  readonly cpuRealtimeRuntime?: number;
  readonly cpusetCpus?: string;
  readonly cpusetMems?: string;
  readonly blkioWeight?: number;
  readonly kernelMemoryBytes?: number;
  readonly memoryReservationBytes?: number;
  /** The swap space in addition to the memory limit, or -1 for no limit. Default: none. */
  readonly swapBytes?: number;
}

export interface ContainerSpec {
  readonly name: string;
  readonly image: string;
  /** Overrides the entrypoint of the image. */
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  /** The folder in which the command starts. Default: the image's. */
  readonly workingFolder?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly labels?: Labels;
  readonly hostname?: string;
  /** `uid:gid`. Default: the image's user. */
  readonly user?: string;
  /** Name or id of the network to connect to at start, or `container:ID`. Default: the engine's default network. */
  readonly network?: string;
  readonly networkAliases?: readonly string[];
  /** The options in the container's resolv.conf. They replace those of the engine's host. */
  readonly dnsOptions?: readonly string[];
  /** Kernel parameters of the container's namespaces. They do not apply on a swarm. */
  readonly sysctls?: Readonly<Record<string, string>>;
  readonly ports?: readonly PortBinding[];
  readonly mounts?: readonly VolumeMount[];
  /** Target path -> mount options, e.g. `{"/logs": "mode=1777,size=64m"}`. */
  readonly tmpfs?: Readonly<Record<string, string>>;
  /** A swarm supports only a {@link RestartPolicy}. */
  readonly restart?: RestartPolicy | 'always' | 'on-failure';
  /** The maximum number of restarts. Ignored unless the policy is `on-failure`. */
  readonly restartRetries?: number;
  /**
   * The restart policy that the caller will set later with `setRestartPolicy`. If the engine cannot change the policy
   * of an existing container, this policy is set at creation instead.
   */
  readonly deferredRestart?: RestartPolicy;
  /** How long a stop waits before it kills, rounded up to whole seconds. Default: the engine's, usually 10 seconds. */
  readonly stopTimeoutMs?: number;
  /** Default: the image's health check. */
  readonly healthCheck?: HealthCheck;
  readonly memoryBytes?: number;
  readonly cpus?: number;
  readonly pidsLimit?: number;
  readonly tuning?: ResourceTuning;
  readonly dropAllCapabilities?: boolean;
  readonly addedCapabilities?: readonly string[];
  readonly noNewPrivileges?: boolean;
  /** Whether the engine removes the container and its anonymous volumes when it exits. */
  readonly autoRemove?: boolean;
  /** Whether stdin stays open until the client of `attachInput` ends it. By default, it is empty. */
  readonly hasInput?: boolean;
  /** Runs the command in a terminal. Docker before 23 ignores the size, so also call `resizeTerminal`. */
  readonly terminal?: TerminalSize;
  readonly logRotation?: { readonly maxSizeBytes: number; readonly maxFiles: number };
  /** Runs the container on a host of the swarm. This requires an overlay network and named volumes. */
  readonly placement?: SwarmPlacement;
}

/** The information about a container that the engine's list call returns. One call covers any number of containers. */
export interface ContainerSummary {
  readonly id: string;
  readonly name: string;
  /** The image reference that the container was created from. */
  readonly image: string;
  readonly imageId: string;
  readonly labels: Labels;
  readonly state: ContainerState;
  /** Exit code of the last run; null while the container runs or if it never ran. */
  readonly exitCode: number | null;
  /** ISO-8601, UTC. */
  readonly createdAt: string;
  /** Ports that are currently published; empty while the container is not running. */
  readonly ports: readonly PortBinding[];
  /** TCP and UDP ports in the container's own network, sorted by number; empty while it is not running. */
  readonly exposedPorts: readonly ExposedPort[];
  readonly networks: readonly ContainerNetwork[];
  /** `host`, `none`, `container:<id>`, or the container's first network. */
  readonly networkMode: string;
  /** Mounted volumes by target path. */
  readonly volumes: Readonly<Record<string, string>>;
  /** The result of the health check. Null if there is no check, or if the container is not running. */
  readonly health: ContainerHealth | null;
  /** Why a container on a swarm that should be running is not, or might not be. */
  readonly swarmError?: string;
}

export type ContainerHealth = 'healthy' | 'unhealthy' | 'starting';

export interface ContainerNetwork {
  readonly name: string;
  /** The id of the network. Empty while the container is not running. */
  readonly id: string;
  /** IPv4 address; empty while the container is not connected. */
  readonly address: string;
  /** IPv4 address of the engine's host on this network, if it has one. */
  readonly gateway?: string;
  /** The address that was requested when the container was connected, if any. */
  readonly fixedAddress?: string;
  /** Whether the container was connected with `--link`. */
  readonly hasLinks?: boolean;
}

/** Additional information from an inspection. */
export interface ContainerDetails extends ContainerSummary {
  /** How often the restart policy has restarted the container since the last explicit start. */
  readonly restarts: number;
  readonly outOfMemory: boolean;
  /** The engine's error message if the last start failed; otherwise empty. */
  readonly startError: string;
  readonly startErrorReason?: EngineErrorReason;
  readonly startedAt: string | null;
  readonly finishedAt: string | null;
  readonly restartPolicy: string;
  readonly env: Readonly<Record<string, string>>;
  readonly hostname: string;
  /** Additional DNS names by the name of the network. The engine may add names of its own. */
  readonly networkAliases: Readonly<Record<string, readonly string[]>>;
  readonly user: string;
  readonly memoryBytes: number;
  readonly tty: boolean;
  /** Ports declared by the image or at creation, sorted by number, without bindings. */
  readonly declaredPorts: readonly ExposedPort[];
  /** The stop signal as it was configured, such as `SIGTERM`, `QUIT` or `3`. */
  readonly stopSignal: string;
  /**
   * The last completed health check, or null if there is none. `startedAt` uses the engine's clock. The check may have
   * failed although `health` is still `healthy`, which changes only after several failures.
   */
  readonly lastHealthCheck: {
    readonly startedAt: string;
    readonly endedAt?: string;
    readonly hasPassed: boolean;
    readonly output?: string;
  } | null;
  /** The health check, whether it was set at creation or comes from the image. */
  readonly healthCheck?: HealthCheck;
  /** Whether the container has its own PID namespace. If not, process 1 belongs to the host or to another container. */
  readonly hasOwnPidNamespace: boolean;
  /** Whether the engine removes the container when it stops. */
  readonly autoRemove?: boolean;
  /** The paths at which files or folders of the host are mounted. */
  readonly bindMounts?: readonly string[];
  /** The path on the host, or the name of the volume with any subpath, by mount point. */
  readonly mountSources?: Readonly<Record<string, string>>;
  readonly tmpfsMounts?: readonly string[];
  /** The folder in which the command starts, unless that is the root. */
  readonly workingFolder?: string;
  readonly entrypoint?: readonly string[];
  readonly command: readonly string[];
  /** Configured bindings, whether currently published or not. */
  readonly configuredPorts: readonly PortBinding[];
}

export interface ContainerCalls {
  /** Creates a container and its missing named volumes, and returns the container's id. Does not start it. */
  createContainer(spec: ContainerSpec): Promise<string>;
  /**
   * Starts a container. On a swarm, the host may have to pull the image first. If `signal` is passed, this waits for
   * the pull until it finishes or the signal aborts.
   */
  startContainer(id: string, signal?: AbortSignal): Promise<void>;
  /**
   * Sends the stop signal, and kills the container after `timeoutMs` (rounded up to whole seconds). Default: the
   * container's own stop timeout.
   */
  stopContainer(id: string, options?: { readonly timeoutMs: number }): Promise<void>;
  /**
   * Stops a container like `stopContainer` and starts it again. Both steps are one engine request, so the container is
   * started even if zkd exits in between.
   */
  restartContainer(id: string, options?: { readonly timeoutMs: number }): Promise<void>;
  /** Sends a signal to a container. Rejects with `not-running` if the container is not running. */
  killContainer(id: string, signal: string): Promise<void>;
  pauseContainer(id: string): Promise<void>;
  unpauseContainer(id: string): Promise<void>;
  /** Removes a container. `force` allows a running one, and `anonymousVolumes` also removes its anonymous volumes. */
  removeContainer(
    id: string,
    options?: { readonly force?: boolean; readonly anonymousVolumes?: boolean },
  ): Promise<void>;
  /**
   * Renames a container. If several containers are given the same name at once, one rename succeeds and the others fail
   * with `name-taken`.
   */
  renameContainer(id: string, name: string): Promise<void>;
  /** Changes the restart policy. See `ContainerSpec.deferredRestart` for engines that cannot do this. */
  setRestartPolicy(id: string, policy: RestartPolicy): Promise<void>;
  /**
   * Reads the settings that `containers run` and `docker update` can set, merged with the defaults of the image. The
   * networks are not included.
   */
  readSpec(id: string): Promise<ContainerSpec>;
  findContainer(idOrName: string): Promise<ContainerDetails | undefined>;
  /**
   * Returns the container that this process runs in, if it belongs to this engine. Calls the engine only if the process
   * runs in a container. If that container has joined another container's network, returns that other container,
   * because its networks are the ones that this process uses.
   */
  findOwnContainer(): Promise<ContainerDetails | undefined>;
  /** Lists all containers with these labels, running or not. */
  listContainers(labels: LabelFilter): Promise<ContainerSummary[]>;
}
