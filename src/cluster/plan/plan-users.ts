/** Plans how a change to the users reaches each member: by a reload of its trust store, or by a restart. Pure. */
import type { DesiredMember } from '../model/members.js';
import { usesTls, type Security, type User } from '../model/security.js';
import { findSettingWarning } from '../model/server-settings.js';
import type { MemberView } from '../health/member-view.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { findCertificate, missingUsers, removedIds, unreachableMembers } from '../observe/security/trust.js';
import type { MemberTrust } from '../topology/member-trust.js';
import type { Operation } from './operations.js';
import { findProtectedMembers } from '../health/liveness.js';

/** The change to the users that one member still has to apply. */
export interface UserUpdate {
  readonly changes: readonly string[];
  /** The current content of the member's trust store, if the member needs no restart. */
  readonly reloadFrom?: string;
}

/** Plans the update of each member in `outdatedTrust`, by member id. */
export function planUserUpdates(
  observed: ObservedEnsemble,
  security: Security,
  outdatedTrust: readonly MemberTrust[],
  views: readonly MemberView[],
): ReadonlyMap<number, UserUpdate> {
  const updates = outdatedTrust.map((trust): [number, UserUpdate] => {
    const additions = missingUsers(security, trust).map(({ name }) => describeAddition(security, name));
    const removals = removedIds(security, trust).map((id) => describeRemoval(observed, security, id));
    const view = views.find(({ id }) => id === trust.id);
    // Only a restart ends the connections of a removed user.
    const mayReload = removals.length === 0 && usesTls(observed.record) && view !== undefined && canReload(view, views);
    const reloadFrom = mayReload ? trust.reloadable : undefined;
    return [trust.id, { changes: [...additions, ...removals], ...(reloadFrom !== undefined && { reloadFrom }) }];
  });
  return new Map(updates);
}

function describeAddition({ users }: Security, name: string): string {
  const isRenewal = users.filter((user) => user.name === name).length > 1;
  return isRenewal ? `add a new certificate of user ${name}` : `add user ${name}`;
}

function describeRemoval(observed: ObservedEnsemble, { users }: Security, id: string): string {
  const user = findCertificate(observed, id);
  if (!user) return `remove certificate ${id}`;
  const hasOtherCertificate = users.some(({ name }) => name === user.name);
  return hasOtherCertificate ? `remove an old certificate of user ${user.name}` : `remove user ${user.name}`;
}

/**
 * Returns whether a member can reload its users. The reload is verified once the member serves clients, so a member
 * that may only be slow gets the chance to do that.
 */
function canReload(member: MemberView, all: readonly MemberView[]): boolean {
  const { status } = member.health;
  if (!status?.mode || !status.version) return findProtectedMembers(all).includes(member);
  return findSettingWarning('client.certReload', status.version) === undefined;
}

/** Plans a reload for each of the members that can get its users without a restart. */
export function reloadOperations(
  members: readonly DesiredMember[],
  updates: ReadonlyMap<number, UserUpdate> | undefined,
): Operation[] {
  return members.flatMap((member): Operation[] => {
    const { changes = [], reloadFrom } = updates?.get(member.id) ?? {};
    if (reloadFrom === undefined) return [];
    return [{ key: `reload-${member.id}`, after: [], kind: 'reload-users', member, changes, trustStore: reloadFrom }];
  });
}

/**
 * Returns `security` with a list of the certificates that it removes, so that an unfinished removal can be reported by
 * name. Earlier entries are dropped once every member has stopped trusting their certificates. Changes nothing if the
 * users stay the same.
 */
export function withRemovals(
  observed: ObservedEnsemble,
  security: Security,
  outdatedTrust: readonly MemberTrust[],
): Security {
  const { users: before = [], removed: earlier = [] } = observed.record?.security ?? {};
  const newlyRemoved = before.filter(({ id }) => security.users.every((user) => user.id !== id));
  if (newlyRemoved.length === 0 && before.length === security.users.length) return security;
  const hasLostHost = unreachableMembers(observed).length > 0;
  const isUnfinished = ({ id }: User): boolean =>
    hasLostHost || outdatedTrust.some(({ listed }) => listed.includes(id));
  const removed = [...earlier.filter(isUnfinished), ...newlyRemoved].map(({ name, id, expiresAt }) => ({
    name,
    id,
    expiresAt,
  }));
  const { removed: _, ...others } = security;
  return removed.length > 0 ? { ...others, removed } : others;
}
