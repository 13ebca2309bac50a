/** Evaluates the TLS state, certificates and users of a secure ensemble. */
import type { Engine } from '../../../engine/index.js';
import { formatMemberIds } from '../../model/members.js';
import { readRecord } from '../../model/record.js';
import { renewalWarnings, suggestRenewal } from '../../model/renewal.js';
import { DAY_MS, isRenewalDue, isTlsOnly, type User } from '../../model/security.js';
import type { ObservedEnsemble } from '../../observe/observe.js';
import { rotationWarnings } from '../../observe/security/rotation.js';
import { findMembersWithOtherUsers } from '../../observe/security/trust.js';
import { isRemoval, userStates, type UserState } from '../../observe/security/user-states.js';
import type { EnsembleView } from '../view.js';
import { advice, cmd, type Advice } from '../../../runtime/text/suggestion.js';

/** `converting` means that the ensemble accepts TLS or is about to, but a member still accepts plain connections. */
export type SecurityState = 'plain' | 'converting' | 'secure';

/** How long before a user's certificate expires `status` starts to warn about it. */
const USER_EXPIRY_WARNING_MS = 30 * DAY_MS;

const memberRecords = ({ members }: ObservedEnsemble) =>
  Array.from(members.values(), ({ container }) => readRecord(container.labels));

export function securityOf({ observed, members }: EnsembleView): SecurityState {
  if (!observed.record?.security) return 'plain';
  const isClosed =
    [observed.record, ...memberRecords(observed)].every(isTlsOnly) &&
    !members.some(({ health }) => health.hasPlainPort);
  return isClosed ? 'secure' : 'converting';
}

function removalWarning(cluster: string, { name, id, pendingMembers, unknownMembers }: UserState): Advice {
  const certificate = name === null ? `certificate ${id}` : `certificate of user ${name}`;
  const members = formatMemberIds([...pendingMembers, ...unknownMembers]);
  const listCommand = cmd`zkd cluster user ls --cluster ${cluster}`;
  return advice`The removed ${certificate} may still be accepted by ${members}: ${listCommand}`;
}

/** Returns warnings about the security of the ensemble, each with a suggested fix. */
export async function securityWarnings(engine: Engine, view: EnsembleView): Promise<Advice[]> {
  const { name, record } = view.observed;
  if (!record?.security) return [];
  const upCommand = cmd`zkd cluster up ${name}`;
  const secureCommand = cmd`zkd cluster up ${name} --secure`;
  const otherUsers = await findMembersWithOtherUsers(engine, view.observed, record.security);
  const outdatedIds = otherUsers.map(({ id }) => id);
  const removals = userStates(view.observed, record.security, otherUsers).filter(isRemoval);

  const warnings: Advice[] = [];
  if (securityOf(view) !== 'secure')
    warnings.push(advice`The ensemble is not secure yet, and still accepts clients without TLS: ${secureCommand}`);
  if (outdatedIds.length > 0)
    warnings.push(advice`A change to the users has not reached ${formatMemberIds(outdatedIds)}: ${upCommand}`);
  warnings.push(...(await rotationWarnings(engine, view.observed)));
  warnings.push(...removals.map((removal) => removalWarning(name, removal)));
  for (const { id, health } of view.members) {
    if (health.expiresAt && isRenewalDue(health.expiresAt))
      warnings.push(advice`The certificate of member ${id} ${describeExpiry(health.expiresAt)}: ${upCommand}`);
  }
  warnings.push(...renewalWarnings(name, record.security.users));
  warnings.push(...userExpiryWarnings(name, record.security.users));
  return warnings;
}

/** Returns a warning for each user whose newest certificate has expired or expires soon. */
function userExpiryWarnings(cluster: string, users: readonly User[]): Advice[] {
  const expiryByUser = new Map(users.map((user) => [user.name, user.expiresAt]));
  const expiring = [...expiryByUser].filter(([, time]) => Date.parse(time) - Date.now() < USER_EXPIRY_WARNING_MS);
  return expiring.map(([user, time]) => {
    const renew = suggestRenewal(cluster, user, 'DIR');
    return advice`The certificate of user ${user} ${describeExpiry(time)}: ${renew}`;
  });
}

function describeExpiry(time: string): string {
  const verb = Date.parse(time) < Date.now() ? 'expired' : 'expires';
  return `${verb} on ${time.slice(0, 10)}`;
}
