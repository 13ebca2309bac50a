/** Evaluates the TLS state, certificates and users of a secure ensemble. */
import type { Engine } from '../../../engine/index.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import { lockedOutWarnings } from '../../model/lockouts.js';
import { closesUnlistedPort, hasClientAddresses } from '../../model/client-addresses.js';
import { readRecord, type EnsembleRecord } from '../../model/record.js';
import { findUnfinishedRenewals, suggestRenewal } from '../../model/renewal.js';
import { DAY_MS, isRenewalDue, isTlsOnly, type User } from '../../model/security.js';
import type { ObservedEnsemble } from '../../observe/observe.js';
import { isRotationUnfinished, oldCaWarnings } from '../../observe/security/rotation.js';
import { findMembersWithOtherUsers } from '../../observe/security/trust.js';
import { isRemoval, userStates, type UserState } from '../../observe/security/user-states.js';
import type { UnfinishedChange } from './unfinished.js';
import type { EnsembleView } from '../view.js';
import { advice, cmd, type Advice } from '../../../runtime/text/suggestion.js';
import type { SecurityState } from '../../../servers/health/index.js';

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

function describeConversion(record: EnsembleRecord, { members }: EnsembleView): UnfinishedChange {
  const { cluster, security } = record;
  const kind = 'conversion';
  const closing = members.map(({ health }) => health.status?.version).find(closesUnlistedPort);
  if (closing === undefined || !hasClientAddresses(record)) {
    const message = 'The ensemble is not secure yet, and still accepts clients without TLS';
    return { kind, message, command: cmd`zkd cluster up ${cluster} --secure` };
  }
  const finding = `The ensemble accepts clients without TLS, and ZooKeeper ${closing} cannot close its plain ports`;
  if (security?.goal === 'only')
    return { kind, message: finding, command: cmd`zkd cluster up ${cluster} --secure --allow-plain` };
  const message = `${finding}. To reject such clients, restore a backup into a new ensemble with --secure`;
  return { kind, message, command: cmd`zkd cluster backup ${cluster} ${`${cluster}.tar.gz`}` };
}

export interface SecurityCheck {
  readonly unfinished: readonly UnfinishedChange[];
  /** The other findings, each with a suggested fix. */
  readonly warnings: readonly Advice[];
}

export async function checkSecurity(engine: Engine, view: EnsembleView): Promise<SecurityCheck> {
  const { observed } = view;
  const { name, record } = observed;
  if (!record?.security) return { unfinished: [], warnings: [] };
  const { security } = record;
  const upCommand = cmd`zkd cluster up ${name}`;
  const otherUsers = await findMembersWithOtherUsers(engine, observed, security);
  const isRotating = security.keys !== undefined && (await isRotationUnfinished(engine, observed));

  const unfinished: UnfinishedChange[] = [];
  if (securityOf(view) !== 'secure') unfinished.push(describeConversion(record, view));
  if (otherUsers.length > 0) {
    const message = `A change to the users has not reached ${formatMemberIds(otherUsers.map(({ id }) => id))}`;
    unfinished.push({ kind: 'users', message, command: upCommand });
  }
  if (isRotating) {
    const message = 'The key rotation is not finished, so the old keys still give full access';
    unfinished.push({ kind: 'rotation', message, command: cmd`zkd cluster up ${name} --rotate-keys` });
  }
  for (const { user, out } of findUnfinishedRenewals(security.users)) {
    const message = `The renewal of user ${user} is not finished`;
    unfinished.push({ kind: 'renewal', message, command: suggestRenewal(name, user, out) });
  }

  const warnings = security.keys && !isRotating ? oldCaWarnings(name, security, security.keys.generation) : [];
  warnings.push(...lockedOutWarnings(name, security));
  const removals = userStates(observed, security, otherUsers).filter(isRemoval);
  warnings.push(...removals.map((removal) => removalWarning(name, removal)));
  for (const { id, health } of view.members) {
    if (health.expiresAt && isRenewalDue(health.expiresAt))
      warnings.push(advice`The certificate of member ${id} ${describeExpiry(health.expiresAt)}: ${upCommand}`);
  }
  warnings.push(...userExpiryWarnings(name, security.users));
  return { unfinished, warnings };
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
