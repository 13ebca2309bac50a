/** Builds records in which an ensemble starts over with one seed member, from which the others get their data. Pure. */
import type { SwarmHost } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { advice, cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { membershipOf, desiredMember, type MemberEntry } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { withExposedKeys } from '../model/rotation.js';
import { suggestRemovingLostHosts, chooseReplacementHosts } from '../topology/lost-hosts.js';
import { toMemberHost } from './choose-hosts.js';

const membersAndJoiners = (record: EnsembleRecord): MemberEntry[] => [
  ...membershipOf(record).members,
  ...membershipOf(record).joining,
];

/**
 * Returns a record in which the seed is the only member, and the other members are joining with their current ports and
 * hosts. With `renumber`, the other members get new ids, so that their old data is never used again. A member whose
 * host has left the swarm gets a free host, or is left out. If the seed is an observer, it swaps roles with a voter.
 */
export function buildSeedRecord(
  record: EnsembleRecord,
  seedId: number,
  { hosts, renumber }: { readonly hosts: readonly SwarmHost[] | undefined; readonly renumber: boolean },
): EnsembleRecord {
  const members = membersAndJoiners(record).map((entry) => desiredMember(record, entry));
  const departedHosts = members.flatMap(({ host }) => (host && !hosts?.some(({ id }) => id === host.id) ? [host] : []));
  const successors = chooseReplacementHosts(departedHosts, { record, hosts: hosts ?? [] });
  const relocated = members.flatMap((member) => {
    if (!member.host || !departedHosts.includes(member.host)) return [member];
    const host = successors.get(member.host.id);
    return host ? [{ ...member, host: toMemberHost(host) }] : [];
  });
  let { nextId } = membershipOf(record);
  const placed = relocated.map((member) => {
    if (!renumber || member.id === seedId) return member;
    const id = nextId;
    nextId += 1;
    return { ...member, id };
  });
  const entries = withVoter(placed, seedId);
  const hasFormerMembers = renumber || departedHosts.length > 0;
  return {
    ...(hasFormerMembers ? withExposedKeys(record) : record),
    settings: { ...record.settings, size: 1, observers: 0 },
    ports: Object.fromEntries(placed.map(({ id, port }) => [id, port])),
    ...(record.hosts && { hosts: Object.fromEntries(placed.flatMap(({ id, host }) => (host ? [[id, host]] : []))) }),
    membership: {
      members: entries.filter(({ id }) => id === seedId),
      nextId,
      joining: entries.filter(({ id }) => id !== seedId),
      leaving: [],
    },
    revision: record.revision + 1,
  };
}

/**
 * Makes a member a voter. If it was an observer, another voter becomes an observer, so that the numbers of voters and
 * observers do not change.
 */
function withVoter(members: readonly MemberEntry[], voter: number): MemberEntry[] {
  const isObserver = members.some(({ id, role }) => id === voter && role === 'observer');
  const replaced = isObserver ? members.findLast(({ role }) => role === 'participant') : undefined;
  return members.map(({ id, role }) => {
    if (id === voter) return { id, role: 'participant' };
    return { id, role: id === replaced?.id ? 'observer' : role };
  });
}

/** Returns a warning if members were left out because the swarm has too few hosts. */
export function checkForShrinkage(before: EnsembleRecord, after: EnsembleRecord): Suggestion[] {
  const membersBefore = membersAndJoiners(before);
  const membersAfter = membersAndJoiners(after);
  if (membersAfter.length >= membersBefore.length) return [];
  const size = membersBefore.filter(({ role }) => role === 'participant').length;
  const observers = membersBefore.length > size ? ['--observers', membersBefore.length - size] : [];
  const grow = cmd`zkd cluster up ${before.cluster} --size ${size} ${observers}`;
  return [
    advice`The swarm has hosts for only ${membersAfter.length} of ${membersBefore.length} members. Add hosts, then run: ${grow}`,
  ];
}

/** Throws `refused` unless each member's host can run containers, or has left the swarm. */
export function requireAvailableHosts(record: EnsembleRecord, hosts: readonly SwarmHost[]): void {
  const unavailable = hosts.filter(
    ({ id, unavailableReason }) =>
      unavailableReason !== null && Object.values(record.hosts ?? {}).some((own) => own.id === id),
  );
  if (unavailable.length === 0) return;
  const states = unavailable.map(({ name, unavailableReason }) => `${name} is ${unavailableReason}`).join(', ');
  throw new ZkdError(
    'refused',
    `Members of ensemble "${record.cluster}" are on unavailable hosts that may come back with their data: ${states}`,
    {
      suggestions: [cmd`docker node ls`, ...suggestRemovingLostHosts({ record, hosts })],
      details: { cluster: record.cluster, hosts: unavailable.map(({ name }) => name) },
    },
  );
}

/**
 * Returns a record whose seed is the voter on this engine's host. If no member is on that host, a voter is moved there.
 * That voter must be new or must have lost its own host.
 */
export function buildLocalSeedRecord(
  record: EnsembleRecord,
  hosts: readonly SwarmHost[],
  isNew: boolean,
): EnsembleRecord {
  requireAvailableHosts(record, hosts);
  const hostOf = ({ id }: MemberEntry): SwarmHost | undefined =>
    hosts.find((host) => host.id === record.hosts?.[id]?.id);
  const localHost = hosts.find(({ isLocal, unavailableReason }) => isLocal && unavailableReason === null);
  const voters = membersAndJoiners(record).filter(({ role }) => role === 'participant');
  const seed =
    membersAndJoiners(record).find((member) => hostOf(member)?.isLocal) ??
    voters.find((member) => isNew || !hostOf(member));
  if (localHost && seed?.role === 'participant') {
    const placed = { ...record, hosts: { ...record.hosts, [seed.id]: toMemberHost(localHost) } };
    const hasLostItsHost = !isNew && !hostOf(seed);
    return buildSeedRecord(hasLostItsHost ? withExposedKeys(placed) : placed, seed.id, { hosts, renumber: false });
  }
  const names = voters.flatMap((member) => hostOf(member)?.name ?? []);
  throw new ZkdError('refused', `No voting member of ensemble "${record.cluster}" is on the host of this engine`, {
    suggestions: [`Use --docker-host to connect to a manager on one of these hosts: ${names.join(', ')}`],
    details: { cluster: record.cluster, hosts: names },
  });
}
