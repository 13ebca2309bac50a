/** The part of the engine interface that describes swarm hosts and placements. It contains no vendor types. */

/** A host of the swarm that an engine manages. */
export interface SwarmHost {
  readonly id: string;
  readonly name: string;
  /** The address at which its published ports can be reached. */
  readonly address: string;
  /** Why the host accepts no new containers, such as `down` or `drained`. Null if it accepts them. */
  readonly unavailableReason: string | null;
  readonly isManager: boolean;
  /**
   * Whether this is the host of the engine that zkd is connected to. That engine can access only the containers on this
   * host.
   */
  readonly isLocal: boolean;
  readonly labels: Readonly<Record<string, string>>;
}

/** A read-only file that is mounted into a container each time it starts. */
export interface SwarmFile {
  /** The prefix of the name under which the swarm stores the file. */
  readonly name: string;
  readonly path: string;
  readonly content: string;
  readonly mode: number;
  /** Whether the file is stored as a secret, which cannot be read through the engine's API. */
  readonly isSecret?: boolean;
}

/**
 * Where and how a container runs on a swarm. The swarm restarts it on this host only, and publishes its ports on all
 * addresses of the host.
 */
export interface SwarmPlacement {
  /** The id of the host. */
  readonly host: string;
  /** The labels of the container itself, which the engine on its host shows. All other labels are on the service. */
  readonly labels: Readonly<Record<string, string>>;
  /** Runs instead of the image's own entrypoint. */
  readonly entrypoint: readonly string[];
  readonly files: readonly SwarmFile[];
  /**
   * A file that is stored as a swarm secret, so it cannot be read through the engine's API. An existing secret of the
   * same name keeps its content.
   */
  readonly secret: SwarmFile;
}

/** Whether a host is down or unreachable. A paused or drained host still manages the containers that it has. */
export const isHostUnavailable = ({ unavailableReason }: SwarmHost): boolean =>
  unavailableReason !== null && !['paused', 'drained'].includes(unavailableReason);
