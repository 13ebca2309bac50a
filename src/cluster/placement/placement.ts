/**
 * Defines the operations that create and change an ensemble. They work differently on one engine and on a swarm.
 * Callers need not know which implementation they use. The operations that `observe/` and `health/` need are in
 * `Topology`.
 */
import type {
  ContainerSpec,
  ContainerSummary,
  ExecResult,
  NetworkSummary,
  VolumeMount,
  Labels,
  NetworkSpec,
} from '../../engine/index.js';
import type { ImageChoice } from '../../engine/images/index.js';
import type { ConfigureRequest } from '../member/configure.js';
import type { Secrets } from '../member/secrets.js';
import type { Keys } from '../model/keys.js';
import type { MemberLocations, Ports, DesiredMember } from '../model/members.js';
import type { PrivateValues } from '../model/private-values.js';
import type { EnsembleRecord } from '../model/record.js';
import type { ExplicitSettings, Settings } from '../model/settings.js';
import type { ObservedEnsemble, ObservedMember } from '../observe/observe.js';
import type { RefusedPorts } from './port-choice.js';
import type { explainPortTaken } from './port-owner.js';
import type { Consequence } from '../model/consequence.js';

export interface NewEnsemble {
  readonly name: string;
  readonly settings: Settings;
  readonly explicitSettings: ExplicitSettings;
  readonly preferredPort: number | undefined;
}

export interface InitialPlacement extends MemberLocations {
  /** The consequences that the user has to confirm before the ensemble is created. */
  readonly questions: readonly Consequence[];
  readonly warnings: readonly string[];
}

/** The ensemble for which a member's container is created. */
export interface SpecRequest {
  readonly record: EnsembleRecord;
  readonly members: readonly DesiredMember[];
  readonly network: string;
  readonly observed: ObservedEnsemble;
  readonly secrets: Secrets;
}

/** A `zkCli.sh` command that runs on a member as the super user. */
export interface AdminCommand {
  readonly container: string;
  /** The arguments that tell `zkCli.sh` where and how to connect. */
  readonly args: readonly string[];
  readonly credential: string;
  readonly line: string;
}

/** A command that reads or changes the files of a stopped member, which are mounted at /data and /datalog. */
export interface FilesCommand {
  readonly record: EnsembleRecord;
  readonly member: ObservedMember;
  readonly command: readonly string[];
  readonly timeoutMs: number;
}

/** Data that is removed from a member, but kept in another volume. */
export interface DataToSetAside {
  readonly id: number;
  readonly mounts: readonly { readonly volume: string; readonly target: string }[];
  /** The name of the volume that keeps the files. */
  readonly to: string;
}

/** The credentials that were read from the secrets of a swarm, by the name of the secret. Secrets never change. */
export type CredentialCache = Map<string, string | undefined>;

export interface Placement {
  /**
   * Whether members get the files in /conf from the new image when the image changes. If not, they keep the files from
   * their first image.
   */
  readonly updatesImageConf: boolean;

  /** Adds the settings that this placement requires. Throws `usage` for settings that it does not support. */
  settings(explicitSettings: ExplicitSettings): ExplicitSettings;
  /** Adds to the image choice whatever this placement needs to run the image. */
  image(choice: ImageChoice): Promise<ImageChoice>;
  placeNew(ensemble: NewEnsemble, refused?: RefusedPorts): Promise<InitialPlacement>;
  placeAdditional(record: EnsembleRecord, ids: readonly number[], refused?: RefusedPorts): Promise<MemberLocations>;
  /** Returns the ports of the current members after a change to the settings. */
  portsAfter(
    observed: ObservedEnsemble,
    record: EnsembleRecord,
    explicitSettings: ExplicitSettings,
    refused?: RefusedPorts,
  ): Promise<Ports>;
  /** Throws `refused` if the members cannot use this external network. */
  checkNetwork?(network: NetworkSummary): void;
  /**
   * Returns a record in which one member receives the restored data and all others join it. This method is defined only
   * where zkd cannot write data into more than one member. Rejects with `refused` if no member is reachable.
   */
  readonly seed?: (record: EnsembleRecord, isNew: boolean) => Promise<EnsembleRecord>;
  /** Returns the resources that have to exist before a container is created. */
  prerequisites(): Promise<readonly ('network' | 'volumes')[]>;
  spec(member: DesiredMember, request: SpecRequest): Promise<ContainerSpec>;
  /**
   * Applies a new spec to an existing container. This method is defined only where that needs no replacement container.
   */
  readonly changeInPlace?: (containerId: string, spec: ContainerSpec, signal?: AbortSignal) => Promise<void>;
  /** Returns the error for a member whose port is taken, with the owner of the port if that can be found. */
  explainPortConflict(
    bind: string,
    port: number,
    conflict: Parameters<typeof explainPortTaken>[3] & { readonly cause: unknown },
  ): Promise<unknown>;

  /** Creates a network that connects all members, and returns its id. */
  createNetwork(spec: Omit<NetworkSpec, 'isOverlay'>): Promise<string>;
  /** Creates a volume that only carries labels. Every engine that can manage the ensemble lists it. */
  createLabelVolume(name: string, labels: Labels): Promise<void>;
  /** Marks the record as not yet copied, so that a later zkd can finish an interrupted `copyRecordToMembers`. */
  markRecordPending(record: EnsembleRecord): Promise<void>;
  /**
   * Copies a saved record to a place that `docker volume prune` does not remove. Returns false if a copy is still
   * missing.
   */
  copyRecordToMembers(record: EnsembleRecord): Promise<boolean>;
  /** Saves the data of a stopped member before `releaseVolumes` removes it. */
  preserveData(data: DataToSetAside, observed: ObservedEnsemble): Promise<void>;
  /** Releases the data volumes of a member that has no container, so that it gets new ones. */
  releaseVolumes(data: DataToSetAside, cluster: string): Promise<void>;

  /** Reads the super user's credential from each running member. Pass the same `cache` to repeated calls. */
  readCredentials(
    record: EnsembleRecord,
    containers: readonly ContainerSummary[],
    cache: CredentialCache,
  ): Promise<(string | undefined)[]>;
  /** Returns the ensemble's secrets. `containers` lists the containers that may already have them. */
  secrets(record: EnsembleRecord, containers: () => readonly string[]): Secrets;
  /**
   * Stores the keys of the next generation where `secrets` finds them. `containers` lists the containers of all
   * members.
   */
  storeNextKeys(record: EnsembleRecord, keys: Keys, containers: readonly string[]): Promise<void>;
  /** Removes the keys of these generations that are stored outside the members' volumes. */
  removeKeys?(record: EnsembleRecord, generations: readonly number[]): Promise<void>;
  /** Removes all keys and private values that are stored outside the members' volumes. */
  removeSecrets?(record: EnsembleRecord): Promise<void>;
  /** Returns the values to which the record's settings refer, without those that cannot be found. */
  readPrivateValues(record: EnsembleRecord, containers: readonly string[]): Promise<PrivateValues>;
  /** Stores the values that the record carries where `readPrivateValues` finds them. */
  storePrivateValues(record: EnsembleRecord): Promise<void>;
  /** Discards the values with these ids. `containers` lists the containers of all members. */
  discardPrivateValues(record: EnsembleRecord, ids: readonly string[], containers: readonly string[]): Promise<void>;
  /** Makes sure that a stopped member can start. Returns the keys of its configuration that were edited by hand. */
  configure(request: ConfigureRequest): Promise<readonly string[]>;
  /**
   * Makes a running member keep its client port once the server list no longer has client addresses. This method is
   * defined only where zkd can write the files of a running member.
   */
  readonly pinClientPort?: (containerId: string, port: number) => Promise<void>;
  /** Returns whether `configure` would have nothing to do. */
  isConfigured(request: ConfigureRequest): Promise<boolean>;
  /** Writes the files for a first startup into a stopped member, replacing any existing ones. */
  writeFiles(request: Omit<ConfigureRequest, 'isNew'>): Promise<void>;
  /** Discards the server list that ZooKeeper has stored in a stopped member. This may remove the member's container. */
  resetServerList(request: Omit<ConfigureRequest, 'isNew'>): Promise<void>;
  /** Returns the mounts for a member's volumes on this engine. Rejects if the volumes are on another host. */
  mountsOf(container: ContainerSummary): Promise<readonly VolumeMount[]>;
  /** Runs the command on the member's host, as ZooKeeper's user. Its output must not contain secrets. */
  runOnFiles(command: FilesCommand): Promise<ExecResult>;
  /** Runs a command as the super user. The credential never appears in an argument or in anything the engine keeps. */
  runAdmin(command: AdminCommand): Promise<ExecResult>;
}
