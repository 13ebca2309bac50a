/** Determines which users each member of a secure ensemble accepts. */
import type { Engine } from '../../../engine/index.js';
import { readRecord } from '../../model/record.js';
import type { Security, User } from '../../model/security.js';
import type { TrustedUsers } from '../../model/trust-store.js';
import { findLostHosts } from '../../topology/lost-hosts.js';
import type { ObservedEnsemble } from '../observe.js';
import type { MemberTrust } from '../../topology/member-trust.js';
import { topologyOf } from '../../topology/topology-of.js';

/**
 * Returns the users that each member accepts, for the members that have a container. A server on a lost swarm host may
 * still accept an older set of users: see {@link unreachableMembers}.
 */
export async function readTrust(engine: Engine, observed: ObservedEnsemble): Promise<MemberTrust[]> {
  const topology = topologyOf(observed.record?.settings);
  const members = [...observed.members.values()];
  const trusts = await Promise.all(members.map((member) => topology.readTrust(engine, member)));
  return trusts.flatMap((trust) => trust ?? []);
}

/** Returns the members whose users differ from those of `security`. */
export async function findMembersWithOtherUsers(
  engine: Engine,
  observed: ObservedEnsemble,
  security: Security,
): Promise<MemberTrust[]> {
  const trusts = await readTrust(engine, observed);
  return trusts.filter((trust) => !hasUsersOf(security, trust));
}

const hasUsersOf = (security: Security, trust: TrustedUsers): boolean =>
  missingUsers(security, trust).length === 0 && removedIds(security, trust).length === 0;

/** Returns the users in the record that a member is not known to accept. */
export const missingUsers = ({ users }: Security, { loaded }: TrustedUsers): User[] =>
  users.filter(({ id }) => !loaded.includes(id));

/** Returns the certificates that a member still trusts, although the record does not have them. */
export const removedIds = ({ users }: Security, { listed }: TrustedUsers): string[] =>
  listed.filter((id) => users.every((user) => user.id !== id));

/**
 * Returns the members on lost swarm hosts. zkd cannot know whether their servers are running, or which users they
 * accept.
 */
export const unreachableMembers = (observed: ObservedEnsemble): number[] =>
  findLostHosts(observed).map(({ member }) => member.id);

/**
 * Finds the user of a certificate, even if the certificate was removed. The members' labels are searched too, because
 * earlier releases kept removed certificates only there.
 */
export function findCertificate({ record, members }: ObservedEnsemble, id: string): User | undefined {
  const records = [record, ...Array.from(members.values(), ({ container }) => readRecord(container.labels))];
  const certificates = records.flatMap((candidate) => [
    ...(candidate?.security?.users ?? []),
    ...(candidate?.security?.removed ?? []),
  ]);
  return certificates.find((user) => user.id === id);
}
