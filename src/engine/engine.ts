/**
 * The interface to a container engine, independent of the vendor. Other modules know only this interface. `docker/`
 * implements it, and a fake passes the same contract tests. It contains no vendor types, so that a second engine can be
 * added.
 */

import type { ContainerCalls, ContainerSpec, LabelFilter, Labels, VolumeMount } from './containers.js';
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
  /** Begins at this time, as far as the engine remembers. */
  readonly since?: string;
  /** Ends at this time. */
  readonly until?: string;
}

export interface ImageSummary {
  readonly id: string;
  readonly references: readonly string[];
  readonly labels: Labels;
  /** Only available if a single image was requested. */
  readonly env?: Readonly<Record<string, string>>;
  /** What its containers run: entrypoint and arguments. Known of a single image that was asked for only. */
  readonly command?: readonly string[];
  readonly createdAt: string;
}

export interface NetworkSpec {
  readonly name: string;
  readonly labels?: Labels;
  /** In CIDR notation. Default: chosen by the engine. */
  readonly subnet?: string;
  /** Connects containers on all hosts of the swarm. */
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
 * methods return undefined if the object does not exist. Start, stop and kill succeed if the container already has that
 * state, and removing something that no longer exists succeeds, too.
 */
export interface Engine extends ContainerCalls, ContainerIoCalls, ImageCalls, NetworkCalls, VolumeCalls {
  readonly endpoint: EngineEndpoint;
  readonly swarm: SwarmCalls;
  /** Returns the engine's versions. This is also the cheapest way to check that it answers. */
  info(): Promise<EngineInfo>;
  /** Returns the identity of the engine. */
  identify(): Promise<EngineIdentity>;
  /**
   * Whether a container is created only after its network and its volumes. Docker creates the volumes along with it,
   * and looks for the network at the start only.
   */
  createsDependenciesFirst(): Promise<boolean>;
  /** Returns the engine's time in milliseconds since 1970. All of its timestamps use this clock. */
  readClock(): Promise<number>;
  /** Yields events about objects with these labels, from now on until `signal` aborts. */
  events(options: EventOptions): AsyncIterable<EngineEvent>;

  /** Closes all connections. No method may be called afterwards. */
  close(): Promise<void>;
}

/** What only the manager of a swarm can do. */
export interface SwarmCalls {
  /** Creates a secret that belongs to no container. Returns false if there is one of this name, which stays. */
  createSecret(name: string, content: string): Promise<boolean>;
  /**
   * Reads it inside a short job on this engine's host, never through a log; undefined if it is missing. The job runs
   * `image`, which would make volumes for `folders`.
   */
  readSecret(
    name: string,
    job: { readonly image: string; readonly folders: readonly string[] },
  ): Promise<string | undefined>;
  removeSecret(name: string): Promise<void>;
  /** Gives a volume on a swarm another name and other labels. Its data stays where it is, also on a lost host. */
  renameVolume(name: string, to: string, labels: Labels): Promise<void>;
  /** Lists the hosts of the swarm that the engine manages. Rejects with `no-manager` if it manages none. */
  listHosts(): Promise<SwarmHost[]>;
  /**
   * Gives a container on a swarm another description; its name, host and volumes stay. One that runs is replaced: this
   * resolves when the new one runs. For `signal` see `startContainer`.
   */
  changeContainer(id: string, spec: ContainerSpec, signal?: AbortSignal): Promise<void>;
  /**
   * Runs a command to its end, in a new container beside one on a swarm: with the same image, host, network, files and
   * volumes. The engine keeps the output for a moment, so it must not contain secrets.
   */
  execInSidecar(id: string, options: SidecarExecOptions): Promise<ExecResult>;
  /**
   * Returns the mounts that give a container of this engine the volumes of one on a swarm, running or not. Rejects with
   * `on-another-host` if they are not on this engine's host.
   */
  findLocalMounts(id: string): Promise<readonly VolumeMount[]>;
}

export interface SidecarExecOptions extends Pick<ExecOptions, 'command'> {
  /** Without it, the command can only read the volumes. */
  readonly canWrite?: boolean;
  /** Default: enough for a command that ends at once. */
  readonly timeoutMs?: number;
}

export interface PullProgress {
  readonly downloadedBytes: number;
  /** Null until the sizes of all layers are known. Engines report a size only when the layer's download starts. */
  readonly totalBytes: number | null;
  /** All layers have arrived, and the engine is extracting them. */
  readonly isDownloaded: boolean;
}

export interface PullOptions {
  /** Cancels the pull. */
  readonly signal?: AbortSignal;
  /** Called when the request goes to the engine. A credential helper runs before that, and may wait for the user. */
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
   * Lists networks with these labels; with `name`, only those with exactly this name. Engines allow several networks
   * with the same name.
   */
  listNetworks(filter: NetworkFilter): Promise<NetworkSummary[]>;
  /** Lists the connected containers, only running ones. */
  listAttachments(networkId: string): Promise<NetworkAttachment[]>;
  removeNetwork(id: string): Promise<void>;
  connectNetwork(id: string, containerId: string, aliases?: readonly string[]): Promise<void>;
  disconnectNetwork(id: string, containerId: string): Promise<void>;
}

export interface VolumeCalls {
  /** `isShared`: known to all managers of the swarm, for its labels alone; it holds no data. */
  createVolume(name: string, labels?: Labels, options?: { readonly isShared?: boolean }): Promise<void>;
  listVolumes(filter: VolumeFilter): Promise<VolumeSummary[]>;
  removeVolume(name: string): Promise<void>;
}
