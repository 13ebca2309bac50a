/** What zkd needs to know about a compose project. No value of `environment` or `secrets` is ever shown. */
import type { SpecFile } from '../../../cluster/index.js';
import type { ContainerDetails, ExecOptions, Labels } from '../../../engine/index.js';
import type { UpRequest } from '../../balancer/index.js';
import type { StartFile } from '../../configuration/index.js';

export interface Project {
  readonly name: string;
  /** The folder to which relative paths refer. */
  readonly folder: string;
  /** The services of the active profiles, each after those that it depends on. */
  readonly services: readonly ProjectService[];
  /** The services of the other profiles, which have not left the file. */
  readonly inactiveServices: readonly ProjectService[];
  /** The engine's name of the network `default`, even if no service uses it. */
  readonly defaultNetwork: string;
  /** The settings in `x-zkd.cluster`. */
  readonly cluster: SpecFile | undefined;
  /** The absolute path in `x-zkd.config`. */
  readonly configFile: string | undefined;
  /** The networks and volumes that compose creates for the active services. */
  readonly resources?: readonly ProjectResource[];
}

export interface ProjectResource {
  readonly kind: 'network' | 'volume';
  /** Its key in the file. */
  readonly key: string;
  /** The engine's name. */
  readonly name: string;
  /** The hash of the definition, which compose stores in a label. */
  readonly hash: string;
}

export interface ProjectService {
  readonly name: string;
  /** The name of the image, also if compose builds it. */
  readonly image: string;
  readonly isBuilt: boolean;
  /** Whether the file names the image. Otherwise, compose never pulls it. */
  readonly hasImageName: boolean;
  readonly pullPolicy: string | undefined;
  /** Whether the file sets or disables the health check. Undefined if the image decides. */
  readonly hasHealthCheck: boolean | undefined;
  readonly hasRestartPolicy: boolean;
  readonly replicas: number;
  readonly dependencies: readonly Dependency[];
  /** The hash of the definition, which compose stores in a label of each container. */
  readonly hash: string;
  /** Set if it uses the namespaces or volumes of other containers, whose ids are then a part of the stored hash. */
  readonly sharing?: Sharing;
  readonly labels: Labels;
  /** The names that the file registers. The image's labels can add others. */
  readonly registeredNames: readonly string[];
  readonly containerName: string | undefined;
  /** Whether it publishes a fixed port of the host, or has a fixed address. */
  readonly hasFixedPort: boolean;
  /** How many containers fit into the ranges of host ports that it publishes. Infinite without a range. */
  readonly portCapacity: number;
  readonly mounts: readonly ServiceMount[];
  /** The engine's names of its networks. */
  readonly networks: readonly string[];
  /** The names at which other containers reach it, for each of these networks. */
  readonly hostNames: ReadonlyMap<string, readonly string[]>;
  readonly stopTimeoutMs: number | undefined;
  /** Whether it has `post_start`. */
  readonly hasStartHooks: boolean;
  /** The commands of `pre_stop`. */
  readonly stopHooks: readonly ExecOptions[];
  /** The path in `x-zkd.lock`. */
  readonly lock: string | undefined;
  /** The files in `x-zkd.config`. */
  readonly configFiles: readonly StartFile[];
  /** The signal in `x-zkd.reloadSignal`, without the prefix `SIG`. */
  readonly reloadSignal: string | undefined;
  /** The settings in `x-zkd.balancer`. */
  readonly balancer: Pick<UpRequest, 'explicit' | 'certificate'> | undefined;
}

export interface Sharing {
  readonly services: readonly ProjectService[];
  /** Returns the hash that a container gets, given the id of the first container of each of these services. */
  readonly hashWith: (containerIds: ReadonlyMap<string, string>) => string;
}

export interface Dependency {
  readonly service: string;
  readonly condition: 'service_started' | 'service_healthy' | 'service_completed_successfully';
  readonly isRequired: boolean;
  /** Whether the dependent service is restarted after this one was updated. */
  readonly restarts: boolean;
}

export interface ServiceMount {
  readonly type: string;
  /** The engine's name of a volume, or a path. An anonymous volume has none. */
  readonly source: string | undefined;
  readonly target: string;
  readonly isReadOnly: boolean;
}

/** What the engine has of a project. */
export interface ObservedProject {
  /** The containers of each service, by rising number, including stopped ones and those of services that have left. */
  readonly containers: ReadonlyMap<string, readonly ContainerDetails[]>;
  /** The id of each active service's image, if the engine has it. */
  readonly imageIds: ReadonlyMap<string, string>;
}
