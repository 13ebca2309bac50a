/** What zkd knows about the server in a container. */
import type { ContainerDetails } from '../../engine/index.js';
import type { AccessOptions, Unavailable } from '../access/index.js';

export interface ReadOptions extends AccessOptions {
  readonly usesTls: boolean;
  /** The client port that the user has chosen, for a container with several servers. */
  readonly port?: number;
}

export interface ContainerServer {
  readonly container: ContainerDetails;
  /** The names and addresses by which other containers reach it. The first is the likeliest in a certificate. */
  readonly hostNames: readonly string[];
  readonly port: number;
  /** Whether the configuration could not be read, so that `port` is only ZooKeeper's default. */
  readonly isPortGuessed: boolean;
  /** Whether zkd has seen the sockets of the server's process, and none of them has responded. */
  readonly hasNoClientPort?: boolean;
  /** The client ports of all servers in the container, if zkd has had to search for them. */
  readonly clientPorts?: readonly number[];
  /** Whether neither its configuration nor its variables allow more four-letter words than `srvr`. */
  readonly hasDefaultWhitelist?: boolean;
  /** Why its configuration could not be read. */
  readonly configProblem?: Unavailable;
  /** The only address at which the server accepts clients, if it has one. */
  readonly clientHost: string | undefined;
  /** The `host:port` of each member that it lists, or else of those that it is connected to. */
  readonly peers: readonly string[];
  /** Whether it is a member of an ensemble whose list of members zkd has not read. */
  readonly hasUnknownPeers?: boolean;
  /** Whether its command, its process or its data shows that the container is a server. */
  readonly isConfirmed: boolean;
}
