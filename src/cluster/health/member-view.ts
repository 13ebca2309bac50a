/** Defines the facts that zkd collects about one member of an ensemble that it manages. */
import type { LogFinding, StartPhase } from '../../servers/server-log/index.js';
import type { ObservedMember } from '../observe/observe.js';
import type { ServerView } from '../../servers/health/index.js';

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
  /** Whether the data volumes have free space again after a full disk. */
  readonly hasFreeSpace?: boolean;
  /** Whether the engine had no space to mount the container, which it also needs for a start. */
  readonly isEngineDiskFull?: boolean;
  /** Whether the member's data files are missing. */
  readonly isEmptied?: boolean;
  /** What the server is doing, if it is still on its way to serving clients. */
  readonly startPhase?: StartPhase;
}

export interface MemberView extends ServerView {
  /** The member's container, or undefined if it has none. */
  readonly observed: ObservedMember | undefined;
  /** Whether the container is attached to the ensemble's network. */
  readonly isAttached: boolean;
  readonly otherNetworks?: readonly string[];
  /** Why zkd cannot reach the member, or null if it can. */
  readonly unreachableReason: string | null;
  readonly evidence?: Evidence;
}
