/** What an undo has to know about an application. Patterns follow the rules of `Application`. */
import type { Suggestion } from '../runtime/text/suggestion.js';

export interface UndoRules {
  /** Matches the znodes that the application keeps up to date by itself. `history` suggests no undo of such a write. */
  readonly bookkeeping: RegExp;
  /** Matches a znode whose version has a meaning, so that it has to come back with that version. */
  readonly versionedZnode?: RegExp;
  /** Matches the root of a tree that has to come back at once, because the application fills in what is missing. */
  readonly atomicTree?: RegExp;
  readonly settings?: SeparateSettings;
  readonly losses: readonly UndoLoss[];
  /** What the user has to do afterwards, in this order. */
  readonly followUps: readonly FollowUp[];
}

/** Settings outside of the tree of their owner. The application replaces them if it creates the owner again. */
interface SeparateSettings {
  readonly path: RegExp;
  readonly owner: RegExp;
  /** Returns the path of the settings, relative to the root. `name` is the first group of `owner`. */
  readonly pathOf: (name: string) => string;
}

/** What the files of a restore show about such settings. */
export interface LoggedSettings {
  /** Their last data. */
  readonly data: Buffer;
  /** The zxid of their delete, if they no longer exist. */
  readonly deletedAt?: string;
  readonly rewrite?: Rewrite;
}

/** The first write that has changed settings while their owner was missing. */
export interface Rewrite {
  readonly zxid: string;
  readonly written: Buffer;
  readonly earlier: LoggedSettings | undefined;
}

export type WriteKind = 'created' | 'removed' | 'data' | 'acl' | 'version';

/** What an undo does to one znode. Data that is missing or unreadable is null. */
export interface UndoWrite {
  /** The path, including any chroot. */
  readonly path: string;
  readonly kinds: readonly WriteKind[];
  readonly current: Buffer | null;
  readonly next: Buffer | null;
}

/** Something that the accident has cost outside of ZooKeeper, or that the undo itself would cost. */
export interface UndoLoss {
  readonly path: RegExp;
  readonly subject: (name: string, root: string) => string;
  readonly applies: (write: UndoWrite, context: LossContext) => boolean;
  /** Returns the sentences for a list of subjects. */
  readonly describe: (subjects: string) => string;
}

interface LossContext {
  /** The first group of the pattern. */
  readonly name: string;
  /** Returns whether a request to delete existed during the accident. The path is relative to the root. */
  readonly hadRequest: (path: string) => boolean;
}

export interface FollowUp {
  readonly path: RegExp;
  readonly after: readonly WriteKind[];
  /** Returns sentences, each followed by its commands. `names` has the first group of each match. */
  readonly list: (names: readonly string[], site: Site) => Suggestion[] | Promise<Suggestion[]>;
}

/** The current znodes of one installation. The methods take paths that are relative to its root. */
export interface Site {
  /** The root as the user's commands reach it. It is empty at the top of the tree. */
  readonly root: string;
  /** The flags with which a command reads the same files as the undo. It needs none for those of the servers. */
  readonly fileFlags: readonly string[];
  /** Returns undefined if the files do not have these settings, or if the undo itself restores them. */
  findLogged(path: string): LoggedSettings | undefined;
  /** Returns null if the znode is missing or unreadable. */
  read(path: string): Promise<Buffer | null>;
  /** Returns no children if the znode is missing or unreadable. Includes the vital ones that the undo creates. */
  list(path: string): Promise<readonly string[]>;
}
