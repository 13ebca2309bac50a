/**
 * The interface to a container engine, independent of the vendor. Other modules know only this interface. `docker/`
 * implements it, and a fake passes the same contract tests. It contains no vendor types, so that a second engine can be
 * added.
 */

import type { ContainerCalls, ContainerSpec, ExposedPort, LabelFilter, Labels, VolumeMount } from './containers.js';
import type { ExecOptions, ExecResult, ContainerIoCalls } from './container-io.js';
import type { SwarmHost } from './swarm/placement.js';

export type * from './containers.js';
export type * from './container-io.js';

/** Identifies the engine, and says where its published ports can be reached. */
export interface EngineEndpoint {
  readonly kind: 'unix' | 'tcp' | 'ssh';
  /** In the format of `DOCKER_HOST`: `unix:///var/run/docker.sock`, `tcp://10.0.0.5:2376`, `ssh://user@host`. */
  readonly url: string;
  /** The host name of a remote engine; null for a local one, which publishes ports on this machine. */
  readonly remoteHost: string | null;
  /**
   * What selected the engine, for error messages: `--docker-host`, `DOCKER_HOST`, `context "x"`, `default socket`, ...
   */
  readonly source: string;
  /** The current Docker context, if that has selected the engine and is not a local socket. */
  readonly currentContext?: string;
  /**
   * For error messages: the variables, or the setting of a context, that have turned TLS on for a `tcp:` URL, and the
   * port that zkd then uses.
   */
  readonly implicitTls?: { readonly variables: readonly string[]; readonly context?: string; readonly port: number };
}
export interface EngineEvent {
  readonly time: string;
  readonly type: string;
  readonly action: string;
  readonly id: string;
  readonly attributes: Readonly<Record<string, string>>;
}

export interface EventOptions {
  readonly labels: LabelFilter;
  readonly signal: AbortSignal;
  /** Replays the events since this time, as far as the engine still has them. */
  readonly since?: string;
  /** Ends the stream at this time. */
  readonly until?: string;
}

export interface ImageSummary {
  readonly id: string;
  readonly references: readonly string[];
  readonly labels: Labels;
  /** The environment of the image. Only `findImage` returns it. */
  readonly env?: Readonly<Record<string, string>>;
  /** The entrypoint and arguments of the image. Only `findImage` returns them. */
  readonly command?: readonly string[];
  /** The ports of the image's EXPOSE instructions. Only `findImage` returns them. */
  readonly exposedPorts?: readonly Omit<ExposedPort, 'bindings'>[];
  /** The paths of the image's VOLUME instructions. Only `findImage` returns them. */
  readonly volumes?: readonly string[];
  /** Whether the image defines a health check, if the engine says that. Only `findImage` returns it. */
  readonly hasHealthCheck?: boolean;
  /** When the image was last pulled or tagged, if the engine knows that. Only `findImage` returns it. */
  readonly taggedAt?: string;
  readonly createdAt: string;
}

export interface NetworkSpec {
  readonly name: string;
  readonly labels?: Labels;
  /** In CIDR notation. Default: chosen by the engine. */
  readonly subnet?: string;
  /** Whether the network connects containers on all hosts of the swarm. */
  readonly isOverlay?: boolean;
}
export interface NetworkSummary {
  readonly id: string;
  readonly name: string;
  readonly labels: Labels;
  readonly createdAt: string;
  readonly driver: string;
}
export interface NetworkFilter {
  readonly labels?: LabelFilter;
  readonly name?: string;
}
export interface NetworkAttachment {
  readonly containerId: string;
  readonly containerName: string;
}

export interface VolumeSummary {
  readonly name: string;
  readonly labels: Labels;
  readonly createdAt: string;
}
export interface VolumeFilter {
  readonly labels?: LabelFilter;
  readonly names?: readonly string[];
}

export interface EngineInfo {
  readonly engineVersion: string;
  readonly apiVersion: string;
  readonly os: string;
  readonly architecture: string;
}

/** The proxies that the user has configured for new containers. */
export interface Proxies {
  /** Variables such as `HTTP_PROXY`. Their values may have a password. */
  readonly variables: Readonly<Record<string, string>>;
  /** Why the configuration cannot be read. */
  readonly problem?: string;
}

/** Identifies an engine. The id is permanent; several engines may have the same host name. */
export interface EngineIdentity {
  readonly id: string;
  /** Name of the engine's host. */
  readonly name: string;
  /** In a swarm of several hosts: the address at which the others reach this one. */
  readonly swarmAddress?: string;
}

/**
 * A container engine. Every method rejects with a ZkdError that contains an {@link EngineErrorReason}. The `find...`
 * methods return undefined if the object does not exist. Start and stop succeed if the container already has that
 * state, and removing something that no longer exists succeeds, too.
 */
export interface Engine extends ContainerCalls, ContainerIoCalls, ImageCalls, NetworkCalls, VolumeCalls {
  readonly endpoint: EngineEndpoint;
  readonly swarm: SwarmCalls;
  /** Returns the engine's versions. This is also the cheapest way to check that it responds. */
  info(): Promise<EngineInfo>;
  /** Returns the identity of the engine. Repeated calls share one request, so it does not show that it responds. */
  identify(): Promise<EngineIdentity>;
  /**
   * Whether the network and the volumes of a container are created before the container itself, as with podman. Docker
   * creates the volumes together with the container, and looks up the network only when the container starts.
   */
  createsDependenciesFirst(): Promise<boolean>;
  /** Whether `writeFiles` reaches a tmpfs, as with podman. Docker writes underneath it, and reports no error. */
  reachesTmpfs(): Promise<boolean>;
  /**
   * Whether a container with `dnsOptions` can still use a name server on the host's loopback address. Docker before
   * 23.0.2 sends its queries to the container's own loopback address instead.
   */
  keepsLoopbackNameServers(): Promise<boolean>;
  /**
   * Whether a host that routes through the engine's host reaches the ports that are published on 127.0.0.1, as with
   * Docker before release 28.
   */
  exposesLoopbackPorts(): Promise<boolean>;
  /** Returns the domain below which the engine resolves the names of containers, or null if it has none. */
  findContainerDomain(): Promise<string | null>;
  /** Reads the proxies for this engine from docker's configuration on this machine. */
  readProxies(): Promise<Proxies>;
  /** Returns the engine's time in milliseconds since 1970. All of its timestamps use this clock. */
  readClock(): Promise<number>;
  /** Yields events about objects with these labels, from now on until `signal` aborts. */
  events(options: EventOptions): AsyncIterable<EngineEvent>;

  /** Closes all connections. No method may be called afterwards. */
  close(): Promise<void>;
}

/** The operations that require a swarm manager. */
export interface SwarmCalls {
  /** Creates a secret that belongs to no container. Returns false, and changes nothing, if the name already exists. */
  createSecret(name: string, content: string): Promise<boolean>;
  /**
   * Returns the content of a secret, or undefined if it does not exist. A short job on this engine's host reads the
   * secret, which never passes through a log. The job runs `image`, and mounts a tmpfs on each of `folders` so that the
   * engine creates no anonymous volumes there.
   */
  readSecret(
    name: string,
    job: { readonly image: string; readonly folders: readonly string[] },
  ): Promise<string | undefined>;
  removeSecret(name: string): Promise<void>;
  /** Changes the name and labels of a volume on a swarm. Its data is not moved, so this works for a lost host too. */
  renameVolume(name: string, to: string, labels: Labels): Promise<void>;
  /**
   * Lists the hosts of the swarm that the engine manages. Rejects with `no-manager` if the engine is not a swarm
   * manager.
   */
  listHosts(): Promise<SwarmHost[]>;
  /**
   * Applies a new specification to a container on a swarm, keeping its name, host and volumes. A running container is
   * replaced, and this resolves when the new one runs. See `startContainer` for `signal`.
   */
  changeContainer(id: string, spec: ContainerSpec, signal?: AbortSignal): Promise<void>;
  /**
   * Runs a command in a temporary container with the same image, host, network, files and volumes as a container on a
   * swarm, and waits until it exits. The output must not contain secrets, because the engine briefly stores it.
   */
  execInSidecar(id: string, options: SidecarExecOptions): Promise<ExecResult>;
  /**
   * Returns the mounts with which a local container can use the volumes of a container on a swarm, running or not.
   * Rejects with `on-another-host` if the volumes are not on this engine's host.
   */
  findLocalMounts(id: string): Promise<readonly VolumeMount[]>;
}

export interface SidecarExecOptions extends Pick<ExecOptions, 'command'> {
  /** Whether the volumes are mounted writable. By default they are read-only. */
  readonly canWrite?: boolean;
  /** How long to wait for the command. The default is enough for a command that exits immediately. */
  readonly timeoutMs?: number;
}

export interface PullProgress {
  readonly downloadedBytes: number;
  /** Null until the sizes of all layers are known. Engines report a size only when the layer's download starts. */
  readonly totalBytes: number | null;
  /** Whether all layers have been downloaded, so that only their extraction remains. */
  readonly isDownloaded: boolean;
}

export interface PullOptions {
  /** Cancels the pull. */
  readonly signal?: AbortSignal;
  /**
   * Called when the pull request is sent to the engine. A credential helper runs before that, and may wait for the
   * user.
   */
  readonly onRequest?: () => void;
  /** Called for each message of the engine. */
  readonly onProgress?: (progress: PullProgress) => void;
}

export interface ImageCalls {
  /** Pulls an image, without a time limit. */
  pullImage(reference: string, options?: PullOptions): Promise<void>;
  findImage(reference: string): Promise<ImageSummary | undefined>;
  listImages(labels: LabelFilter): Promise<ImageSummary[]>;
}

export interface NetworkCalls {
  createNetwork(spec: NetworkSpec): Promise<string>;
  /**
   * Lists networks with these labels; with `name`, only those with exactly this name. Docker before release 25
   * allows several networks with the same name.
   */
  listNetworks(filter: NetworkFilter): Promise<NetworkSummary[]>;
  /** Lists the running containers that are connected to a network. */
  listAttachments(networkId: string): Promise<NetworkAttachment[]>;
  removeNetwork(id: string): Promise<void>;
  connectNetwork(id: string, containerId: string, aliases?: readonly string[]): Promise<void>;
  disconnectNetwork(id: string, containerId: string): Promise<void>;
}

export interface VolumeCalls {
  /**
   * Creates a volume. With `isShared`, the volume holds no data: it is only a set of labels that all swarm managers can
   * read.
   */
  createVolume(name: string, labels?: Labels, options?: { readonly isShared?: boolean }): Promise<void>;
  listVolumes(filter: VolumeFilter): Promise<VolumeSummary[]>;
  /**
   * Removes a volume. A swarm cannot empty one on a host without the image. That is an error only with `hasData`,
   * because otherwise the host may never have run the container.
   */
  removeVolume(name: string, options?: { readonly hasData?: boolean }): Promise<void>;
}
