/** What the interface of the engine says about hosts of a Docker Swarm. Contains no vendor types. */

/** A host of the swarm that an engine manages. */
export interface SwarmHost {
  readonly id: string;
  readonly name: string;
  /** The address at which its published ports can be reached. */
  readonly address: string;
  /** Why no container can be placed on it: `down`, `drained`, ...; null if one can. */
  readonly unavailableReason: string | null;
  readonly isManager: boolean;
  /** The host of the engine that is asked: only it can look into its containers. */
  readonly isLocal: boolean;
  readonly labels: Readonly<Record<string, string>>;
}

/** A read-only file that a container has at each start. */
export interface SwarmFile {
  /** Begins the name under which the swarm keeps it. */
  readonly name: string;
  readonly path: string;
  readonly content: string;
  readonly mode: number;
  /** It cannot be read over the engine. */
  readonly isSecret?: boolean;
}

/**
 * Where and how a container runs on a swarm. The swarm restarts it on this host only, and publishes its ports on all
 * addresses of the host.
 */
export interface SwarmPlacement {
  /** The id of the host. */
  readonly host: string;
  /** Labels that the engine of its host shows. The others are on the service. */
  readonly labels: Readonly<Record<string, string>>;
  /** Runs instead of the image's own entrypoint. */
  readonly entrypoint: readonly string[];
  readonly files: readonly SwarmFile[];
  /**
   * A file that cannot be read over the engine. One of this name that the swarm has already keeps its content.
   */
  readonly secret: SwarmFile;
}

/** A host that takes no new containers still looks after those that it has. */
export const isHostUnavailable = ({ unavailableReason }: SwarmHost): boolean =>
  unavailableReason !== null && !['paused', 'drained'].includes(unavailableReason);
