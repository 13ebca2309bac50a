/**
 * The parts of a swarm manager's JSON that zkd reads. Every field that a state or version omits is optional. Formats:
 * Docker Engine API 1.41 (services, tasks, nodes, configs).
 */
type Nullable<T> = T | null | undefined;

export interface SwarmService {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly CreatedAt: string;
  readonly Spec: ServiceSpec;
}

/** The desired state of a service. Fields that are not declared here are sent back unchanged in an update. */
export interface ServiceSpec {
  readonly Name: string;
  readonly Labels?: Nullable<Readonly<Record<string, string>>>;
  readonly Mode?: { readonly Replicated?: { readonly Replicas?: number } };
  readonly TaskTemplate: {
    readonly ForceUpdate?: number;
    readonly RestartPolicy?: { readonly Condition?: string };
    readonly Resources?: { readonly Limits?: { readonly MemoryBytes?: number } };
    readonly Networks?: Nullable<readonly unknown[]>;
    readonly ContainerSpec: {
      readonly Image: string;
      readonly Args?: Nullable<readonly string[]>;
      readonly Env?: Nullable<readonly string[]>;
      readonly Hostname?: string;
      readonly User?: string;
      readonly Mounts?: Nullable<
        readonly { readonly Type: string; readonly Source?: string; readonly Target: string }[]
      >;
      readonly Configs?: Nullable<readonly { readonly ConfigID: string }[]>;
      readonly Secrets?: Nullable<readonly { readonly SecretID: string }[]>;
    };
  };
  readonly EndpointSpec?: {
    readonly Ports?: Nullable<readonly { readonly TargetPort: number; readonly PublishedPort: number }[]>;
  };
}

export interface SwarmTask {
  readonly ID: string;
  readonly CreatedAt: string;
  readonly ServiceID: string;
  readonly NodeID?: string;
  readonly DesiredState: string;
  readonly Spec?: { readonly ContainerSpec?: { readonly Image: string } };
  readonly Status: {
    readonly Timestamp: string;
    readonly State: string;
    readonly Err?: string;
    readonly ContainerStatus?: Nullable<{ readonly ContainerID?: string; readonly ExitCode?: number }>;
  };
}

export interface SwarmNode {
  readonly ID: string;
  readonly Spec: { readonly Availability: string; readonly Labels?: Nullable<Readonly<Record<string, string>>> };
  readonly Description: { readonly Hostname: string };
  readonly Status: { readonly State: string; readonly Addr?: string };
  readonly ManagerStatus?: Nullable<{ readonly Addr?: string }>;
}

/** What a host knows about its swarm. */
export interface LocalNodeInfo {
  readonly NodeID?: string;
  readonly RemoteManagers?: Nullable<readonly { readonly Addr: string }[]>;
}

/** A swarm config: a named object with labels, which all managers can read. */
export interface SwarmConfig {
  readonly ID: string;
  readonly CreatedAt: string;
  readonly Spec: {
    readonly Name: string;
    readonly Labels?: Nullable<Readonly<Record<string, string>>>;
    /** The content, in base64. */
    readonly Data?: string;
  };
}
