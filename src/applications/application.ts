/** What zkd knows about an application that keeps its data on its own disks, and its metadata in ZooKeeper. */
import type { UndoRules } from './undo-rules.js';

/**
 * Patterns match the end of a path. What precedes the match is the root of one installation, such as a chroot. Groups
 * in patterns must be unnamed.
 */
export interface Application<Recipe extends string = string> {
  readonly name: string;
  /** The page of the manual, which has a section "Restore ZooKeeper". */
  readonly page: string;
  /** Persistent znodes below the root. Every installation has them, and any one of them identifies it. */
  readonly anchors: readonly string[];
  /** Matches an ephemeral znode that each running process has. */
  readonly liveProcess: RegExp;
  /** Where those znodes are: each child of `parent` is one, or has one at the relative path `below`. */
  readonly processes: { readonly parent: string; readonly below?: string };
  /** A sentence on how to make a change while the application runs. */
  readonly liveAlternative?: string;
  readonly vitalZnodes: readonly VitalZnode[];
  /** What happens if vital znodes are removed, and what to do instead or first. Both are sentences. */
  readonly removal: { readonly loss: string; readonly advice: string };
  /** What happens if they go back. `before` is a sentence, and `after` says by when to finish the page's steps. */
  readonly setback: { readonly loss: string; readonly before: string; readonly after: string };
  readonly undo: UndoRules;
  readonly elections: readonly Election<Recipe>[];
}

/** A znode whose removal, return or earlier content endangers the application's data. */
export interface VitalZnode {
  readonly path: RegExp;
  /** Returns what depends on the znode, such as `topic "orders"`. `name` is the first group of the pattern. */
  readonly subject: (name: string, root: string) => string;
  /** Whether the subject no longer exists without this znode. */
  readonly isEssential?: boolean;
  /** Whether the znode asks the application to delete the subject, so that only its return is dangerous. */
  readonly isDeleteRequest?: boolean;
  /** Whether it is dangerous to replace the current data with other data. By default, only a removal is. */
  readonly isSetback?: (current: Buffer, next: Buffer) => boolean;
}

/** An election in which one znode represents the leader. */
export interface Election<Recipe extends string> {
  readonly recipe: Recipe;
  /** Matches the end of the leader node's usual path. The start varies, because it may be a chroot or configurable. */
  readonly path: RegExp;
  /** Returns the leader's name, null if it is not text, or undefined if the data does not belong to this election. */
  readonly read: (data: Buffer | null) => string | null | undefined;
  /** Returns the path whose children are the next candidates. */
  readonly candidates?: (path: string) => string;
  /** Returns a candidate's display name, from the data or the name of its node, or null if that is not text. */
  readonly readCandidate?: (data: Buffer | null, name: string) => string | null;
  /** Returns why the leader node is persistent, or undefined if it should be ephemeral. */
  readonly explainPersistence?: (data: Buffer | null) => string | undefined;
}

/** Returns the `subject` for things that have a name within their installation. */
export const namedSubject =
  (noun: string): VitalZnode['subject'] =>
  (name, root) =>
    root === '' ? `${noun} "${name}"` : `${noun} "${name}" in ${root}`;
