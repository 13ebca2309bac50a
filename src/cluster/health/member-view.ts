/** Defines the facts that zkd collects about one member. */
import type { RoundTrip } from '../../zookeeper/index.js';
import type { MemberHealth } from '../observe/servers/probe-member.js';
import type { LogFinding } from '../../server-log/index.js';
import type { ObservedMember } from '../observe/observe.js';

/** The facts from the log and files of an unhealthy member. They are read only when needed. */
export interface Evidence {
  /** The last log lines, oldest first. */
  readonly logTail: readonly string[];
  /** The last log lines before the engine restarted the container. */
  readonly lastCrash?: readonly string[];
  /** What the log patterns found in all the lines that were read. */
  readonly findings?: readonly LogFinding[];
  /** The content of /data/myid. */
  readonly myid: string | null;
  /** Whether the server has just rejected a connection because it has too many. */
  readonly isAtConnectionLimit?: boolean;
  /** Whether the data volumes have free space again after a full disk. */
  readonly hasFreeSpace?: boolean;
  /** Whether the member's data files are missing. */
  readonly isEmptied?: boolean;
}

/** The checksum of a server's whole tree after a transaction. */
export interface Digest {
  readonly zxid: bigint;
  readonly value: string;
}

export interface MemberView {
  readonly id: number;
  readonly health: MemberHealth;
  /** The member's container, or undefined if it has none. */
  readonly observed: ObservedMember | undefined;
  /** Whether the container is attached to the ensemble's network. */
  readonly isAttached: boolean;
  readonly otherNetworks?: readonly string[];
  /** Why zkd cannot reach the member, or null if it can. */
  readonly unreachableReason: string | null;
  /**
   * Whether an unfinished resize is adding or removing the member. Such a member may be the leader, but the health of
   * the other members does not depend on it.
   */
  readonly change?: 'joining' | 'leaving';
  /** The result of a write through the member, or undefined if none was attempted. */
  readonly roundTrip?: RoundTrip;
  /**
   * Whether the member's count of digest mismatches grows with each write. A count that stays the same may have been
   * caused by a former leader.
   */
  readonly isMismatching?: boolean;
  /** The number of znodes, if it is known to correspond to the zxid in the member's status. */
  readonly znodes?: number;
  /** A recent digest of the member's tree. It is read only if the members' data differs. */
  readonly digest?: Digest;
  /**
   * Whether the member has received a full snapshot since all members last had the same data. Set only if the members'
   * data differs now.
   */
  readonly isFreshCopy?: boolean;
  /** The address that the round trip used, as `host:port`. */
  readonly address?: string;
  readonly evidence?: Evidence;
  /**
   * Set if the member is known only by its address. `uncheckedCount` is the number of its peers that were not queried.
   */
  readonly external?: { readonly uncheckedCount: number };
}

export const isVoter = ({ health }: MemberView): boolean => health.role === 'participant';

export const hasRoundTrip = ({ roundTrip }: MemberView): boolean => roundTrip?.outcome === 'done';

/** Returns whether a probe timed out. That does not mean that the quorum is lost: the member may only be busy. */
export const hasTimedOut = ({ health, roundTrip }: MemberView): boolean =>
  health.probeFailure === 'silent' || roundTrip?.outcome === 'silent';

/** Returns whether a member could not be checked because it accepts no more connections. That is not a fault. */
export const isAtConnectionLimit = ({ evidence, health, roundTrip }: MemberView): boolean =>
  evidence?.isAtConnectionLimit === true && (health.probeFailure === 'closed' || roundTrip?.outcome === 'closed');
