/**
 * The operations that create and change an ensemble, and that differ between one engine and a swarm. Planning and
 * applying call them without knowing which it is. The operations that `observe/` and `health/` need are in `Topology`.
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
import type { ImageChoice } from '../../images/index.js';
import type { ConfigureRequest } from '../member/configure.js';
import type { Secrets } from '../member/secrets.js';
import type { Keys } from '../model/keys.js';
import type { MemberLocations, Ports, DesiredMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import type { ExplicitSettings, Settings } from '../model/settings.js';
import type { ObservedEnsemble, ObservedMember } from '../observe/observe.js';
import type { RefusedPorts } from './port-choice.js';
import type { explainPortTaken } from './port-owner.js';

export interface NewEnsemble {
  readonly name: string;
  readonly settings: Settings;
  readonly explicitSettings: ExplicitSettings;
  readonly preferredPort: number | undefined;
}

export interface InitialPlacement extends MemberLocations {
  /** What the user has to confirm before the ensemble is created there. */
  readonly questions: readonly string[];
  readonly warnings: readonly string[];
}

/** The ensemble that a member's container is made for. */
export interface SpecRequest {
  readonly record: EnsembleRecord;
  readonly members: readonly DesiredMember[];
  readonly network: string;
  readonly observed: ObservedEnsemble;
  readonly secrets: Secrets;
}

/** A command for `zkCli.sh`, which runs at a member as the super user. */
export interface AdminCommand {
  readonly container: string;
  /** Where and how it connects. */
  readonly args: readonly string[];
  readonly credential: string;
  readonly line: string;
}

/** A command that reads or changes the data of a stopped member. It finds them in /data and /datalog. */
export interface FilesCommand {
  readonly record: EnsembleRecord;
  readonly member: ObservedMember;
  readonly command: readonly string[];
  readonly timeoutMs: number;
}

/** The data of a member that is taken away from it, but kept. */
export interface DataToSetAside {
  readonly id: number;
  readonly mounts: readonly { readonly volume: string; readonly target: string }[];
  /** The name of the volume that keeps the files. */
  readonly to: string;
}

/** The credentials that were read from the secrets of a swarm, by the name of the secret. Secrets never change. */
export type CredentialCache = Map<string, string | undefined>;

export interface Placement {
  /** Whether members get the files in /conf of a later image, and not only of their first one. */
  readonly updatesImageConf: boolean;

  /** The given settings, with what always holds here. Throws `usage` for what cannot be done here. */
  settings(explicitSettings: ExplicitSettings): ExplicitSettings;
  /** The image, with what is needed to run it here. */
  image(choice: ImageChoice): Promise<ImageChoice>;
  placeNew(ensemble: NewEnsemble, refused?: RefusedPorts): Promise<InitialPlacement>;
  placeAdditional(record: EnsembleRecord, ids: readonly number[], refused?: RefusedPorts): Promise<MemberLocations>;
  /** The ports of the present members after a change of the settings. */
  portsAfter(
    observed: ObservedEnsemble,
    record: EnsembleRecord,
    explicitSettings: ExplicitSettings,
    refused?: RefusedPorts,
  ): Promise<Ports>;
  /** Throws `refused` if the members cannot use this network of the user's. */
  checkNetwork?(network: NetworkSummary): void;
  /**
   * Set if zkd can write data into one member only. Returns the record in which the others join that one. Throws
   * `refused` if no member is within reach.
   */
  readonly seed?: (record: EnsembleRecord, isNew: boolean) => Promise<EnsembleRecord>;
  /** What has to exist before a container is created. */
  prerequisites(): Promise<readonly ('network' | 'volumes')[]>;
  spec(member: DesiredMember, request: SpecRequest): Promise<ContainerSpec>;
  /** Set if a container can get another description, so that no second one has to take its place. */
  readonly changeInPlace?: (containerId: string, spec: ContainerSpec, signal?: AbortSignal) => Promise<void>;
  /** The error of a member whose port is taken, with who has it if that can be known. */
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
  /** Copies a saved record to where a prune cannot remove it. Returns false if a copy is still missing. */
  copyRecordToMembers(record: EnsembleRecord): Promise<boolean>;
  /** Keeps the data of a stopped member before `releaseVolumes` takes it away. */
  preserveData(data: DataToSetAside, observed: ObservedEnsemble): Promise<void>;
  /** Takes the data volumes away from a member that has no container, so that it gets new ones. */
  releaseVolumes(data: DataToSetAside, cluster: string): Promise<void>;

  /** Reads the super user's credential from each running member. Keep `cache` for repeated reads. */
  readCredentials(
    record: EnsembleRecord,
    containers: readonly ContainerSummary[],
    cache: CredentialCache,
  ): Promise<(string | undefined)[]>;
  /** `containers`: those that may have them already. */
  secrets(record: EnsembleRecord, containers: () => readonly string[]): Secrets;
  /** Stores the keys of the next generation where `secrets` finds them. `containers`: those of all members. */
  storeNextKeys(record: EnsembleRecord, keys: Keys, containers: readonly string[]): Promise<void>;
  /** Removes what keeps the keys apart from the members' volumes: these generations, or all. */
  removeKeys?(record: EnsembleRecord, generations?: readonly number[]): Promise<void>;
  /** Makes sure that a stopped member can start. Returns the keys of its configuration that were edited by hand. */
  configure(request: ConfigureRequest): Promise<readonly string[]>;
  /** Set if zkd can write a running member's files. Makes it keep its port without a client part in the server list. */
  readonly pinClientPort?: (containerId: string, port: number) => Promise<void>;
  /** Whether `configure` would have nothing to do. */
  isConfigured(request: ConfigureRequest): Promise<boolean>;
  /** Gives a stopped member the files of a first start, whatever it has. */
  writeFiles(request: Omit<ConfigureRequest, 'isNew'>): Promise<void>;
  /** Makes a stopped member forget the list of servers that ZooKeeper has stored. It may lose its container. */
  resetServerList(request: Omit<ConfigureRequest, 'isNew'>): Promise<void>;
  /** The mounts that give a container of this engine a member's volumes. Rejects if they are on another host. */
  mountsOf(container: ContainerSummary): Promise<readonly VolumeMount[]>;
  /** Runs the command on the member's host, as ZooKeeper's user. Its output must not contain secrets. */
  runOnFiles(command: FilesCommand): Promise<ExecResult>;
  /** The credential appears in no argument and in nothing that the engine keeps. */
  runAdmin(command: AdminCommand): Promise<ExecResult>;
}
