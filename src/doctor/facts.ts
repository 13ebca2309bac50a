/** What the doctor has found out. Whatever is undefined could not be read. */
import type { NonMembers } from '../cluster/index.js';
import type { Advice, Suggestion } from '../runtime/text/suggestion.js';
import type { ServerFacts } from './server-facts.js';

export interface Peak {
  readonly path: string;
  readonly value: number;
}

/** From a walk through the whole tree. */
export interface TreeFacts {
  readonly bytes: number;
  readonly largestData: Peak;
  /** Bytes of a list of children. */
  readonly largestList: Peak;
  /** A version, or the next sequence number. */
  readonly highestCounter: Peak;
  /** The znodes that have reached their last sequence number. */
  readonly exhaustedParents: readonly string[];
  /** The child of the root with the most znodes. */
  readonly largestSubtree: Peak;
  /** Bytes of the paths of each session's ephemeral znodes. */
  readonly ephemeralBytes: ReadonlyMap<string, number>;
  /** No znode was hidden by its ACL. */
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

/** An address that reaches another server with each connection. */
export interface Balancer {
  readonly name: string;
  /** What is wrong with the servers behind it, as `cluster status` reports it. */
  readonly cause: string | undefined;
  /** They are not one ensemble. */
  readonly isMixed: boolean;
}

export interface IdentityFacts {
  /** The names of the servers that commit writes, by ensemble. Undefined if they could not be compared. */
  readonly ensembles: readonly (readonly string[])[] | undefined;
  readonly balancers: readonly Balancer[];
}

export interface Facts {
  readonly nowMs: number;
  readonly servers: readonly ServerFacts[];
  /** Undefined for an ensemble of zkd, whose members are known. */
  readonly identity?: IdentityFacts | undefined;
  /** Paths in the facts include it, and paths in commands do not. */
  readonly chroot?: string | undefined;
  /** Of the whole ensemble, named or not. */
  readonly voters: number;
  /** The fixes that `cluster status` suggests. Empty unless zkd manages the ensemble. */
  readonly statusFixes: readonly Suggestion[];
  readonly ephemeralBytes: ReadonlyMap<string, number> | undefined;
  /** Ephemeral znodes whose session does not exist. */
  readonly orphans: readonly string[] | undefined;
  readonly tree: TreeFacts | undefined;
  /** Servers that follow the leader without being members. Their count may be 0. */
  readonly nonMembers: NonMemberFacts | undefined;
  /** The warnings of `cluster status` about ports, keys and users; undefined unless it is an ensemble of zkd. */
  readonly security: readonly Advice[] | undefined;
  /** Undefined without TLS. */
  readonly certificates: readonly Certificate[] | undefined;
}
