/**
 * What speaks against a change. The plan of the change finds its risks, so that the command line and the web UI cannot
 * check different things. Pure.
 */
import type { Danger } from '../../applications/index.js';
import type { Advice } from '../../runtime/text/suggestion.js';
import type { AclEntry } from '../../zookeeper/index.js';

/**
 * Why secret data would become public: it `leaves-parent`, the `earlier-acl` of its znode was open, or it is restored
 * to an open place although that `was-closed`, or `may-have-been-closed`. In an import or a copy, a parent may be
 * `closed-in-source` but open at the target, or a closed znode may be overwritten with one that is `open-in-source`.
 * The target of an upload may have been `opened-since-preview`.
 */
export type ExposureCause =
  | 'leaves-parent'
  | 'earlier-acl'
  | 'was-closed'
  | 'may-have-been-closed'
  | 'closed-in-source'
  | 'open-in-source'
  | 'opened-since-preview';

export type Risk =
  | { readonly kind: 'ephemerals' }
  /** An application may lose its own data, because its znodes are removed, or replaced with those of another time. */
  | { readonly kind: 'application-removal' | 'application-setback'; readonly danger: Danger }
  /** The accident has cost an application data that the undo does not bring back. */
  | { readonly kind: 'application-loss'; readonly text: Advice }
  /** `isTreeWrite` marks a copy or an import, whose override also discards the ACLs of the source. */
  | { readonly kind: 'exposure'; readonly path: string; readonly cause: ExposureCause; readonly isTreeWrite?: true }
  /** The user has specified an ACL that ends the protection of secret data. */
  | { readonly kind: 'opens-secrets' }
  /** `path` is the open znode in the target, whose data is secret in the source. */
  | { readonly kind: 'ignored-acl'; readonly path: string }
  | { readonly kind: 'opened-meanwhile'; readonly path: string }
  /** Only `admins` can change the new ACL. */
  | { readonly kind: 'lock-out'; readonly admins: readonly AclEntry[] }
  | { readonly kind: 'no-admin'; readonly path: string }
  | { readonly kind: 'unlisted-children'; readonly paths: readonly string[] }
  | { readonly kind: 'skips-reserved'; readonly acl: readonly AclEntry[] }
  | { readonly kind: 'target-exists'; readonly path: string }
  | { readonly kind: 'ephemeral-source'; readonly path: string }
  | { readonly kind: 'reset-counters'; readonly paths: readonly string[] }
  | { readonly kind: 'unreadable-quotas' }
  /** `path` and `version` are those of the highest version. */
  | { readonly kind: 'reset-versions'; readonly count: number; readonly path: string; readonly version: number }
  | { readonly kind: 'incomplete'; readonly message: string };

export interface CheckedPlan {
  /** Finds the risks of the plan. Those that concern secrets follow the ACLs that the parents have at this call. */
  readonly findRisks: () => Promise<readonly Risk[]>;
}

/** Returns a risk if the user may be unable to change this ACL again. */
export function findLockOut(acl: readonly AclEntry[]): Risk[] {
  const admins = acl.filter(({ permissions }) => permissions.includes('admin'));
  const includesUser = admins.some(({ scheme }) => scheme === 'world' || scheme === 'auth');
  return includesUser ? [] : [{ kind: 'lock-out', admins }];
}
