/** The owner of a session: the address of its client, and the container or pod that has this address. */

/**
 * How certain it is that the container owns the session:
 * - `exact`: the container or pod had the connection's address on its own network when the connection was made
 * - `shared-namespace`: the same, but other containers share that address
 * - `gateway`: the address belongs to the engine's host: the client is a process there, or uses a published port.
 *   A loopback address counts too, although its client may be in the server's container
 * - `declared`: the only evidence is the client's own information, for example because it connects through a proxy
 * - `unknown`: none of these
 */
export type Certainty = 'declared' | 'exact' | 'shared-namespace' | 'gateway' | 'unknown';

export interface OwnerContainer {
  readonly id: string;
  readonly name: string;
  readonly image: string;
  /** The service that the container is an instance of, according to its labels. */
  readonly service: string | null;
  /** The state as the engine names it; null if no available engine has the container. */
  readonly state: string | null;
}

export interface OwnerPod {
  readonly namespace: string;
  readonly name: string;
}

/** The information that a client has written about itself. */
export interface DeclaredOwner {
  readonly host: string | null;
  readonly pid: number | null;
  /** Full id of the client's container. */
  readonly container: string | null;
  /** The URL of the client's CI job. */
  readonly job: string | null;
  /** The session of the zkd command under whose lock the client runs, if any. */
  readonly outerSession?: string;
  /** The name of the container that the client runs under its lock, if any. */
  readonly jobContainer?: string;
}

export interface Owner {
  /** `ip:port` of the client, as its server sees it; null if the session has no connection. */
  readonly address: string | null;
  /** The member that the client is connected to. */
  readonly member: number | null;
  readonly container: OwnerContainer | null;
  /** The client's pod, which is searched only if the ZooKeeper is on Kubernetes. */
  readonly pod: OwnerPod | null;
  readonly certainty: Certainty;
  /** A text that says why the owner is unknown, which other owners are possible, or which proxy it uses. */
  readonly cause: string | null;
  /** What the client wrote about itself. It is shown in addition to what zkd has observed. */
  readonly declared: DeclaredOwner | null;
}
