/** What the doctor has found out about one server. Whatever is undefined could not be read. */
import type { ContainerDetails } from '../engine/index.js';
import type { Metrics, MetricsInterval, ServerStatus, ClientConnection } from '../zookeeper/index.js';
import type { ServerLog } from './examine-log.js';
import type { CauseKind } from '../cluster/index.js';

/** Exporters send the first, health checks the second, and Solr all three. */
export const MONITORING_WORDS = ['mntr', 'ruok', 'conf'];

/** From this duration on, a write is slow. */
export const SLOW_WRITE_MS = 200;

/** What the doctor has learned from a session of its own. */
export interface OwnSession {
  /** How much longer a write took than a read. */
  readonly writeMs: number;
  /** The longest session timeout that the server grants, if the doctor has tried it. */
  readonly longestTimeoutMs: number | undefined;
}

export interface BusyClient {
  readonly session: string;
  readonly address: string;
  readonly container?: string | undefined;
  readonly requestsPerSecond: number;
}

/** What a server did during the check. */
export interface Activity {
  /** Answers to `srvr` from the start, the middle and the end of the interval. */
  readonly samples: readonly ServerStatus[];
  /** The last answer to `mntr`. */
  readonly metrics: Metrics | undefined;
  readonly interval: MetricsInterval | undefined;
  readonly connections: readonly ClientConnection[] | undefined;
  readonly busiestClient: BusyClient | undefined;
  readonly ownSession: OwnSession | undefined;
  /** Why the server has rejected the user's credentials. */
  readonly loginError?: string | undefined;
}

export interface ServerFacts extends Activity {
  /** `host:port` */
  readonly name: string;
  /** The answer to `srvr`. */
  readonly status: ServerStatus | undefined;
  /** Why it is not healthy, as `cluster status` says it. */
  readonly cause: string | undefined;
  readonly causeKind?: CauseKind | undefined;
  readonly isVoter: boolean;
  /** It runs, but is part of no quorum. */
  readonly isLooking: boolean;
  readonly hasCommitted: boolean;
  /** A probe got no answer in time. */
  readonly hasTimedOut: boolean;
  /** It serves, but takes no further connection from this machine. */
  readonly isAtLimit: boolean;
  readonly sameData: boolean | null;
  /** The ids in its list of members. */
  readonly members: string | undefined;
  /** Whether it is ClickHouse Keeper, which has other settings and fewer metrics. */
  readonly isKeeper: boolean;
  /** The words of common monitors that its whitelist does not have. */
  readonly rejectedWords: readonly string[];
  /** From `conf`, `envi`, and the container. */
  readonly settings: ReadonlyMap<string, string>;
  readonly container:
    | Pick<ContainerDetails, 'name' | 'state' | 'env' | 'labels' | 'volumes' | 'memoryBytes' | 'outOfMemory'>
    | undefined;
  /** Those of its data folders; undefined unless its container was entered. */
  readonly disks: readonly Disk[] | undefined;
  readonly log: ServerLog | undefined;
  /** In its container, the client port listens only on loopback, where no published port reaches it. */
  readonly listensOnLoopback?: boolean;
  /** Whether other machines reach its port. */
  readonly isExposed: boolean | undefined;
  /** Whether a client without credentials or a certificate may create znodes in the root. */
  readonly allowsAnonymousWrites: boolean | undefined;
}

export interface Disk {
  readonly folder: string;
  readonly device: string;
  readonly mountPoint: string;
  readonly usedBytes: number;
  readonly freeBytes: number;
}
