/**
 * Tracks which generations of `ca.pem` the users may have, and which of them the members' certificate chain supports
 * after a rotation (ADR 32). Pure.
 */
import { FIRST_GENERATION, keyStateOf } from './rotation.js';
import type { Security, UserCertificate } from './security.js';

/**
 * The maximum number of former CAs that a member's certificate chain can link to. Java servers accept a chain of at
 * most eight certificates.
 */
export const MAX_LINKS = 7;

export const caGenerationsOf = (user: UserCertificate): readonly number[] => user.caGenerations ?? [FIRST_GENERATION];

/**
 * Returns a user's entry after zkd has written the user's `ca.pem` for this generation. The earlier generations stay in
 * the entry, because zkd cannot know whether copies of those files are still in use.
 */
export function withCaGeneration(user: UserCertificate, generation: number): UserCertificate {
  const writtenGenerations = caGenerationsOf(user);
  if (writtenGenerations.includes(generation)) return user;
  return { ...user, caGenerations: [...writtenGenerations, generation] };
}

const newestFirst = (generations: readonly number[]): number[] => generations.toSorted((a, b) => b - a);

/**
 * Returns the generations to which the chain has to link after the next rotation. The current one comes first, because
 * the members trust it during the rotation. The users' latest files take precedence over earlier copies.
 */
export function chooseLinkedGenerations(security: Security): Set<number> {
  const latest = security.users.flatMap((user) => caGenerationsOf(user).slice(-1));
  const written = security.users.flatMap(caGenerationsOf);
  const byPriority = new Set([keyStateOf(security).generation, ...newestFirst(latest), ...newestFirst(written)]);
  return new Set([...byPriority].slice(0, MAX_LINKS));
}

/** Returns the state without the generations of `ca.pem` that stop working at the next rotation. */
export function withoutUnlinkedGenerations(security: Security): Security {
  const linked = chooseLinkedGenerations(security);
  const users = security.users.map((user) => {
    const caGenerations = caGenerationsOf(user).filter((generation) => linked.has(generation));
    return caGenerations.length === caGenerationsOf(user).length ? user : { ...user, caGenerations };
  });
  return { ...security, users };
}

const namesOf = (users: readonly UserCertificate[]): string[] => [...new Set(users.map(({ name }) => name))].sort();

/** Returns the names of the users for whom zkd has written `ca.pem` of this generation. */
export const usersWithCa = ({ users }: Security, generation: number): string[] =>
  namesOf(users.filter((user) => caGenerationsOf(user).includes(generation)));

/** Returns the names of the users who have no `ca.pem` that works. */
export function lockedOutUsers({ users }: Security): string[] {
  const working = namesOf(users.filter((user) => caGenerationsOf(user).length > 0));
  return namesOf(users).filter((name) => !working.includes(name));
}

/** Returns the names of the users whose latest `ca.pem` works, but is older than this generation. */
export function usersWithOldCa(security: Security, generation: number): string[] {
  const others = [...usersWithCa(security, generation), ...lockedOutUsers(security)];
  return namesOf(security.users).filter((name) => !others.includes(name));
}
