/** The facts that the doctor collects. A value is undefined if it could not be read. */
import type { NonMembers } from '../../servers/health/index.js';
import type { Advice, Suggestion } from '../../runtime/text/suggestion.js';
import type { ReplacedClaims, Unavailable } from '../../servers/access/index.js';
import type { Membership } from '../../zookeeper/index.js';
import type { ClientProblem, ProjectLogs } from '../../servers/client-log/index.js';
import type { UnusedFolder } from '../data/index.js';
import type { EarlierDataFacts } from './project/tree-outline.js';
import type { ServerFacts } from './server-facts.js';

/** The highest value of a measurement, such as a size or a counter, and the znode that has that value. */
export interface Peak {
  readonly path: string;
  readonly value: number;
}

/** The facts from a walk through the whole tree. */
export interface TreeFacts {
  readonly bytes: number;
  readonly largestData: Peak;
  /** The largest list of children, in bytes. */
  readonly largestList: Peak;
  /** The highest version or next sequence number. */
  readonly highestCounter: Peak;
  /** The znodes that have reached their last sequence number. */
  readonly exhaustedParents: readonly string[];
  /** The child of the root with the most znodes. */
  readonly largestSubtree: Peak;
  /** The total size of the paths of each session's ephemeral znodes, in bytes. */
  readonly ephemeralBytes: ReadonlyMap<string, number>;
  /** Whether all znodes could be read, with none hidden by its ACL. */
  readonly isComplete: boolean;
}

export interface Certificate {
  readonly subject: string;
  readonly expiresAt: string;
  readonly fix: Suggestion;
}

export interface NonMemberFacts extends NonMembers {
  readonly fix: Suggestion;
}

/** An address that reaches a different server with each connection. */
export interface Balancer {
  readonly name: string;
  /** What is wrong with the servers behind the balancer, as `cluster status` reports it. */
  readonly cause: string | undefined;
  /** Whether the servers behind the balancer belong to different ensembles. */
  readonly isMixed: boolean;
}

export interface IdentityFacts {
  /** The names of the servers that commit writes, by ensemble. Undefined if they could not be compared. */
  readonly ensembles: readonly (readonly string[])[] | undefined;
  readonly balancers: readonly Balancer[];
}

/** What the live tree has at a path that a client has named in its log. The path includes the client's chroot. */
export interface ClaimedZnode {
  readonly path: string;
  /** `restored` means that the znode has the id that the client needs. The last three describe a znode's session. */
  readonly state: 'restored' | 'no-parent' | 'absent' | 'connected' | 'disconnected' | 'unknown-owner';
  /** The container or the address of a connected session. */
  readonly owner?: string;
}

/** The files of one server. Both are the same folder if that has both, or logs that need no snapshot. */
export interface DataSet<Folder> {
  readonly snapshots: Folder;
  readonly logs: Folder | undefined;
}

/** Servers whose data has begun lately, while unused volumes have older data. */
export interface NewData {
  readonly sinceMs: number;
  /** The newest comes first. Only their age relates them to the servers. */
  readonly candidates: readonly DataSet<UnusedFolder>[];
}

export interface Facts {
  readonly nowMs: number;
  readonly servers: readonly ServerFacts[];
  /** Why zkd may not connect to the servers. Only what their platform knows was read then. */
  readonly portDenial?: Unavailable;
  /** The errors of the engine that have left a fact unknown. */
  readonly failedReads?: readonly string[];
  /** Which servers belong together. Undefined if zkd manages the ensemble, because its members are then known. */
  readonly identity?: IdentityFacts;
  /** The chroot of the connection. Paths in the facts include it, and paths in suggested commands do not. */
  readonly chroot?: string;
  /** The number of voting members, including those that are not in the connection string. */
  readonly voters: number;
  /** The configured members of external servers, with their groups and weights. */
  readonly membership?: Membership;
  /** The fixes that `cluster status` suggests. Empty unless zkd manages the ensemble. */
  readonly statusFixes: readonly Suggestion[];
  readonly ephemeralBytes?: ReadonlyMap<string, number>;
  /** Ephemeral znodes whose session does not exist. */
  readonly orphans?: readonly string[];
  /** The containers or pods of recently expired sessions, by session id. */
  readonly clientNames?: ReadonlyMap<string, string>;
  /** Read only on Kubernetes, and only if the data seems to start from nothing. */
  readonly replacedClaims?: ReplacedClaims | Unavailable;
  /** The other containers of the selected compose project. */
  readonly project?: ProjectLogs;
  /** Set if the unused volumes were searched, because a client misses data that identifies them. */
  readonly earlierData?: EarlierDataFacts;
  readonly newData?: NewData;
  readonly claims?: ReadonlyMap<ClientProblem, ClaimedZnode>;
  readonly tree?: TreeFacts;
  /** Whether the walk through the tree was requested, but has failed. */
  readonly isTreeUnreadable?: boolean;
  /** Servers that follow the leader without being members. Their count may be 0. */
  readonly nonMembers?: NonMemberFacts;
  /** The warnings of `cluster status` about ports, keys and users. Undefined unless zkd manages the ensemble. */
  readonly security?: readonly Advice[];
  /** The certificates of the servers and of the client, or undefined without TLS. */
  readonly certificates?: readonly Certificate[];
}
