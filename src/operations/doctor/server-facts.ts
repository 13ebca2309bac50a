/** The facts that the doctor collects about one server. A value is undefined if it could not be read. */
import type { ProbeFailure } from '../../reasons.js';
import type {
  ContainerStartFacts,
  CpuFacts,
  Disk,
  ProcessFacts,
  ServerAccess,
  ServerRuntime,
  StartFacts,
  Unavailable,
} from '../../servers/access/index.js';
import type { ServerCopy } from '../../servers/copies/index.js';
import type { NetworkView } from '../../servers/member-lists/index.js';
import type { LogAnalysis } from '../../servers/server-log/index.js';
import type { Metrics, MetricsInterval, ServerList, ServerStatus, ClientConnection } from '../../zookeeper/index.js';
import type { CauseKind } from '../../servers/health/index.js';
import type { FoundData } from '../data/index.js';

/** The four-letter words of monitoring tools: exporters send `mntr`, health checks `ruok`, and Solr all three. */
export const MONITORING_WORDS = ['mntr', 'ruok', 'conf'];

/** A write that takes at least this long is slow. */
export const SLOW_WRITE_MS = 200;

/** What the doctor has learned from a session of its own. */
export interface OwnSession {
  /** How much longer a write took than a read. */
  readonly writeMs: number;
  /**
   * The longest session timeout that the server grants. Set only if the doctor has requested a very long session to
   * find out.
   */
  readonly longestTimeoutMs: number | undefined;
}

export interface BusyClient {
  readonly session: string;
  readonly address: string;
  readonly container?: string;
  /** `namespace/name` */
  readonly pod?: string;
  readonly requestsPerSecond: number;
}

/** What a server did during the check. */
export interface Activity {
  /** The responses to `srvr` from the start, the middle and the end of the interval. */
  readonly samples: readonly ServerStatus[];
  /** The last response to `mntr`. */
  readonly metrics: Metrics | undefined;
  readonly interval: MetricsInterval | undefined;
  readonly connections: readonly ClientConnection[] | undefined;
  readonly busiestClient: BusyClient | undefined;
  readonly ownSession: OwnSession | undefined;
  /** Why the server has rejected the user's credentials. */
  readonly loginError?: string;
}

export interface FileFacts {
  /** What the server has on disk. The files themselves can no longer be read. */
  readonly copy: ServerCopy | Unavailable;
  /** Why a restart would lose data that the server has in memory. */
  readonly restartLoss?: string;
}

export interface ServerFacts extends Activity {
  /** `host:port` */
  readonly name: string;
  /** The id under which `cluster status` lists the server. */
  readonly id?: number;
  /** The response to `srvr`. */
  readonly status: ServerStatus | undefined;
  /** Why the server is not healthy, as `cluster status` reports it. */
  readonly cause: string | undefined;
  readonly causeKind?: CauseKind;
  readonly isVoter: boolean;
  /** Whether the server is running, but is not part of a quorum. */
  readonly isLooking: boolean;
  readonly probeFailure?: ProbeFailure;
  /** Whether the client port responds on the server's own host. It is probed only if zkd gets no response. */
  readonly respondsLocally?: boolean;
  readonly hasCommitted: boolean;
  /** Whether a probe got no response in time. */
  readonly hasTimedOut: boolean;
  /** Whether the server is serving, but accepts no more connections from this machine. */
  readonly isAtLimit: boolean;
  readonly sameData: boolean | null;
  /** The ids in the server's list of members. */
  readonly members: string | undefined;
  /** The members that a serving server lists in `conf`, or else in /zookeeper/config. */
  readonly reportedMembers?: ServerList;
  /** Whether it is ClickHouse Keeper, which has other settings and fewer metrics. */
  readonly isKeeper: boolean;
  /** The monitoring words that the server's whitelist does not allow. */
  readonly rejectedWords: readonly string[];
  /** The settings from `conf`, `envi` and the server's process. */
  readonly settings: ReadonlyMap<string, string>;
  /** What a shell next to the server has found. `setupOf` also covers a server without one. */
  readonly processFacts?: ProcessFacts;
  /** Only read for a server on a host that has no process. */
  readonly startFacts?: StartFacts;
  /** Only read for a stopped container that zkd does not manage. */
  readonly containerStart?: ContainerStartFacts;
  /** The servers outside the target that may have one of its data folders. Read for members, and during an outage. */
  readonly sharers?: readonly Sharer[];
  /** When each volume of its engine was created, by name. Only read if its data may have to move to a new one. */
  readonly volumeTimes?: ReadonlyMap<string, number>;
  /** Only read if the member lists differ. */
  readonly network?: NetworkView;
  readonly runsIn?: ServerAccess['kind'];
  readonly runtime: ServerRuntime | undefined;
  /** The disks of the data folders, or undefined if no command could be run next to the server. */
  readonly disks: readonly Disk[] | undefined;
  readonly files?: FileFacts;
  /** What a search of the engine has found. Only a server that is missing data is searched for. */
  readonly foundData?: FoundData;
  readonly log: LogAnalysis | undefined;
  /** Only measured if a server is slow. */
  readonly cpu?: CpuFacts;
  /** Why the runtime state, the settings and disks of the process, or the log could not be read. */
  readonly unavailable: Partial<Record<'runtime' | 'process' | 'log', Unavailable>>;
  /** Whether the client port listens only on the container's loopback address, where no published port reaches it. */
  readonly listensOnLoopback?: boolean;
  /** Whether other machines can reach the client port. */
  readonly isExposed: boolean | undefined;
  /** Whether a client without credentials or a certificate may create znodes in the root. */
  readonly allowsAnonymousWrites: boolean | undefined;
}

export interface Sharer {
  readonly name: string;
  readonly isRunning: boolean;
  readonly isOtherMember: boolean;
  /** Whether its folders are only assumed to have the server's paths. That justifies a precaution, but no finding. */
  readonly isAssumed: boolean;
}
