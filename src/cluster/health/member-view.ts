/** What is known of one member, and what can be wrong with it. */
import type { RoundTrip } from '../../zookeeper/index.js';
import type { MemberHealth } from '../observe/servers/probe-member.js';
import type { LogFinding } from './log/analyze.js';
import type { ObservedMember } from '../observe/observe.js';

/** What the engine knows about a member in trouble. It is read only when needed. */
export interface Evidence {
  /** The last log lines, oldest first. */
  readonly logTail: readonly string[];
  /** The last lines before the engine restarted it. */
  readonly lastCrash?: readonly string[];
  /** What the table of log patterns finds in all lines that were read. */
  readonly findings?: readonly LogFinding[];
  /** Content of /data/myid. */
  readonly myid: string | null;
  /** The server has just turned a connection away, because it has too many. */
  readonly isAtConnectionLimit?: boolean;
  /** Its data volumes have room again. */
  readonly hasFreeSpace?: boolean;
  /** The files of its data are gone. */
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
  /** Undefined if there is no container. */
  readonly observed: ObservedMember | undefined;
  /** Whether the container is attached to the ensemble's network. */
  readonly isAttached: boolean;
  readonly otherNetworks?: readonly string[];
  /** Why zkd cannot reach it; null if it can. */
  readonly unreachableReason: string | null;
  /** Set while a change of the ensemble's size is not finished. The member may lead, but the others do not need it. */
  readonly change?: 'joining' | 'leaving';
  /** Undefined if none was tried. */
  readonly roundTrip?: RoundTrip;
  /** Its count of digest mismatches grows with each write. An old count may be from a leader that is gone. */
  readonly isMismatching?: boolean;
  /** Its number of znodes, if that certainly belongs to the zxid in its status. */
  readonly znodes?: number;
  /** Read only while members differ. */
  readonly digest?: Digest;
  /** While members differ: it has received a leader's whole tree since they last agreed. */
  readonly isFreshCopy?: boolean;
  /** Where the round trip has reached it, as `host:port`. */
  readonly address?: string;
  readonly evidence?: Evidence;
  /** Set if it is known by its address only. `uncheckedCount`: how many members of its ensemble were not asked. */
  readonly external?: { readonly uncheckedCount: number };
}

export const isVoter = ({ health }: MemberView): boolean => health.role === 'participant';

export const hasRoundTrip = ({ roundTrip }: MemberView): boolean => roundTrip?.outcome === 'done';

/** Whether a probe got no answer in time. That says nothing about the quorum: the member may only be busy. */
export const hasTimedOut = ({ health, roundTrip }: MemberView): boolean =>
  health.probeFailure === 'silent' || roundTrip?.outcome === 'silent';

/** Whether it could not be checked because it takes no further connection. That is no fault. */
export const isAtConnectionLimit = ({ evidence, health, roundTrip }: MemberView): boolean =>
  evidence?.isAtConnectionLimit === true && (health.probeFailure === 'closed' || roundTrip?.outcome === 'closed');
