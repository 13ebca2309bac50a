/** Finds out why a member is not in sync, based on how its server responds or fails to respond. Pure. */
import { quorumOf } from '../../model/members.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import { findContainerProblem, findProblemInEvidence } from './container-problems.js';
import { effectiveEpoch, type MemberHealth } from '../../observe/servers/probe-member.js';
import { findClaimedLeader, findLeader } from '../leader.js';
import { hasRoundTrip, hasTimedOut, isAtConnectionLimit, isVoter, type MemberView } from '../member-view.js';
import { createProblem, type Problem } from './problem.js';
import type { ListedServer, ServerList } from '../../../zookeeper/index.js';

interface Context {
  readonly voters: number;
  readonly runningVoters: number;
  readonly claimedLeader: MemberView | undefined;
  readonly leader: MemberView | undefined;
  readonly members: readonly MemberView[];
}

export function findSyncProblem(member: MemberView, all: readonly MemberView[]): Problem | undefined {
  const voters = all.filter(isVoter);
  const runningVoters = voters.filter(
    ({ observed, health }) =>
      observed?.container.state === 'running' &&
      (health.probeFailure === null || observed.container.swarmError === undefined),
  ).length;
  const members = all.filter(({ change }) => !change);
  return findProblem(member, {
    voters: voters.length,
    runningVoters,
    claimedLeader: findClaimedLeader(all),
    leader: findLeader(all),
    members,
  });
}

function findProblem(member: MemberView, context: Context): Problem | undefined {
  if (member.change) return createProblem(`it has not finished ${member.change} the ensemble`, 'up');
  return findContainerProblem(member) ?? (isAtConnectionLimit(member) ? undefined : findServerProblem(member, context));
}

/** The causes for external servers. They are less specific, because zkd cannot inspect a container. */
const EXTERNAL_PROBE_CAUSES: Partial<Record<NonNullable<MemberHealth['probeFailure']>, string>> = {
  'port-closed': 'its client port cannot be reached',
  closed: 'it closes the connection: it is not running, has too many connections, or expects different TLS settings',
  'not-serving': 'it is running, but is not part of a quorum',
  'tls-failed': 'the TLS handshake fails',
};

function findServerProblem(member: MemberView, context: Context): Problem | undefined {
  const { health, observed } = member;
  const swarmError = observed?.container.swarmError;
  if (health.probeFailure !== null && swarmError !== undefined) return createProblem(swarmError, 'nothing');
  const externalProblem = member.external && findExternalProbeProblem(health);
  if (externalProblem) return externalProblem;
  const configurationProblem = findConfigurationProblem(member);
  if (configurationProblem) return configurationProblem;
  if (!health.status?.mode)
    return findProblemInEvidence(member) ?? withLoggedCause(explainProbeFailure(member, context), member, context);
  const membershipCause = findMembershipCause(member, context);
  if (membershipCause !== null) return createProblem(membershipCause, 'logs');
  return findRoleProblem(member, context) ?? findWriteProblem(member, context);
}

function findExternalProbeProblem({ tlsProblem, probeFailure }: MemberHealth): Problem | undefined {
  if (tlsProblem) {
    const problem = createProblem(`it ${tlsProblem}`, 'nothing');
    return probeFailure === 'certificate-expired' ? { ...problem, kind: 'certificate-expired' } : problem;
  }
  const cause = probeFailure && EXTERNAL_PROBE_CAUSES[probeFailure];
  return cause ? createProblem(cause, 'nothing') : undefined;
}

/** Returns a problem with the server's id, whitelist or certificate. */
function findConfigurationProblem({ id, health: { serverId, probeFailure } }: MemberView): Problem | undefined {
  if (serverId !== null && serverId !== id)
    return createProblem(`wrong myid: it identifies itself as member ${serverId}`, 'rebuild');
  if (probeFailure === 'not-whitelisted')
    return createProblem('it does not allow the four-letter words that zkd needs (4lw.commands.whitelist)', 'logs');
  if (probeFailure === 'certificate-expired')
    return { ...createProblem('its certificate has expired', 'up'), kind: 'certificate-expired' };
  if (probeFailure === 'tls-failed') return createProblem('its TLS files do not match the keys of the ensemble', 'up');
  return undefined;
}

/**
 * Adds what the member's log says about its peers, or its last exception. Peers that are down are not mentioned,
 * because they are reported separately.
 */
function withLoggedCause(
  baseProblem: Problem,
  { evidence }: MemberView,
  { members, runningVoters, voters, leader }: Context,
): Problem {
  if (runningVoters < quorumOf(voters)) return baseProblem;
  const isDown = (peer: number | undefined): boolean =>
    members.some((member) => member.id === peer && findContainerProblem(member) !== undefined);
  const finding = evidence?.findings?.find(({ explainsOutage, peer }) => explainsOutage && !isDown(peer));
  if (!finding) return baseProblem;
  // A rebuild needs a leader to copy the data from.
  const remedy = leader && finding.remedy ? finding.remedy : baseProblem.remedy;
  return { ...baseProblem, cause: `${baseProblem.cause}; ${finding.cause}`, remedy };
}

function explainProbeFailure({ health, otherNetworks: networks = [] }: MemberView, context: Context): Problem {
  if (health.probeFailure === 'silent')
    return createProblem('it does not respond on its client port (timeout)', 'restart');
  if (health.probeFailure !== 'port-closed' && health.probeFailure !== 'closed') return explainElection(context);
  if (networks.length === 0) return createProblem('its client port is closed', 'restart');
  const reason = `it is also connected to ${networks.join(', ')}, and Docker may have moved the published port there`;
  return { cause: `its client port is closed: ${reason}`, remedy: { action: 'disconnect', networks } };
}

function explainElection({ voters, runningVoters, leader }: Context): Problem {
  if (runningVoters < quorumOf(voters))
    return createProblem(
      `no quorum: ${runningVoters} of ${voters} voting members are running, but ${quorumOf(voters)} are needed`,
      'nothing',
    );
  if (leader)
    return createProblem(`it is still looking for a leader, although member ${leader.id} is the leader`, 'restart');
  return createProblem('it is looking for a leader: the election is not over', 'nothing');
}

function findMembershipCause(member: MemberView, { members, claimedLeader: leader }: Context): string | null {
  const { servers } = member.health;
  const isStandalone = member.health.status?.mode === 'standalone';
  if (isStandalone) return members.length > 1 ? 'it runs standalone, not as a member of the ensemble' : null;
  if (servers === null) return null;
  const missing = members.filter(({ id, external }) => !external && !servers.has(id)).map(({ id }) => id);
  if (missing.includes(member.id)) return 'it is not in the peer list of its own configuration';
  if (missing.length > 0) return `its configuration does not list ${formatMemberIds(missing)}`;
  const reference = leader?.health.servers;
  if (leader && reference && !reference.has(member.id))
    return `it is not in the peer list of the leader (member ${leader.id})`;
  const isSameList = member.external ? hasSameRoles : hasSameAddresses;
  return isSameList(servers, reference ?? servers) ? null : 'its list of servers differs from that of the leader';
}

/** External servers may list different addresses for the same member, such as 0.0.0.0 for themselves. */
const hasSameRoles = (a: ServerList, b: ServerList): boolean => agreesOn('role', a, b);

function hasSameAddresses(a: ServerList, b: ServerList): boolean {
  if (!agreesOn('peerPart', a, b)) return false;
  // During a conversion to TLS, one member may drop the client addresses before the other does.
  if (hasNoClientAddress(a) || hasNoClientAddress(b)) return true;
  return agreesOn('clientHost', a, b) && agreesOn('clientPort', a, b);
}

const agreesOn = (field: keyof ListedServer, a: ServerList, b: ServerList): boolean =>
  a.size === b.size && [...a].every(([id, server]) => server[field] === b.get(id)?.[field]);

const hasNoClientAddress = (servers: ServerList): boolean =>
  [...servers.values()].every(({ clientPort }) => clientPort === undefined);

/** Returns the problem of a serving member whose role or epoch does not match the rest of the ensemble. */
function findRoleProblem(member: MemberView, context: Context): Problem | undefined {
  const { claimedLeader } = context;
  if (member.health.status?.mode === 'standalone') return undefined;
  if (!claimedLeader) return findMissingLeaderProblem(member, context);
  if (member === claimedLeader) return findLeaderProblem(member, context);
  return findLearnerProblem(member, claimedLeader);
}

function findMissingLeaderProblem(member: MemberView, { members }: Context): Problem | undefined {
  // The leader may be one of the members that zkd could not check.
  if (members.some(isAtConnectionLimit) || member.external?.uncheckedCount) return undefined;
  const mayHaveLeader = hasRoundTrip(member) || members.some(({ health }) => health.probeFailure === 'silent');
  const reason = mayHaveLeader ? 'its leader does not respond' : 'the ensemble has no leader';
  const role = member.health.status?.mode === 'observer' ? 'an observer' : 'a follower';
  return createProblem(`it is ${role}, but ${reason}`, 'nothing');
}

function findLeaderProblem(leader: MemberView, context: Context): Problem | undefined {
  const { voters, members } = context;
  const synced = leader.health.syncedFollowers ?? Infinity;
  // Do not blame the leader for followers that have a cause of their own.
  const healthyFollowers = members.filter(
    (other) => other !== leader && isVoter(other) && !findProblem(other, context),
  );
  if (synced < healthyFollowers.length)
    return createProblem(`it is the leader, but only ${synced} of ${voters - 1} followers are in sync`, 'nothing');
  return undefined;
}

/** Returns the problem of a member that should be a follower or an observer of `leader`. */
function findLearnerProblem({ health }: MemberView, leader: MemberView): Problem | undefined {
  const mode = health.status?.mode;
  const leaderEpoch = leader.health.epoch;
  if (mode === 'leader')
    return createProblem(
      `it claims to be the leader, but member ${leader.id} is the leader in epoch ${leaderEpoch}`,
      'restart',
    );
  const expectedMode = health.role === 'observer' ? 'observer' : 'follower';
  if (mode !== expectedMode)
    return createProblem(`it is ${withArticle(mode)}, not ${withArticle(expectedMode)}`, 'logs');
  const epoch = effectiveEpoch(leader.health, health);
  if (epoch === null || leaderEpoch === null || epoch === leaderEpoch) return undefined;
  return createProblem(`it is in epoch ${epoch}, but the leader is in epoch ${leaderEpoch}`, 'nothing');
}

const withArticle = (mode: string | null | undefined): string => (mode === 'observer' ? 'an observer' : `a ${mode}`);

function findWriteProblem(member: MemberView, { leader }: Context): Problem | undefined {
  if (hasRoundTrip(member)) return undefined;
  if (!member.roundTrip) return createProblem('zkd has not tried a write through it yet', 'nothing');
  const note = hasTimedOut(member) ? ' (timeout)' : '';
  const cause = `it reports mode ${member.health.status?.mode}, but a write through it failed${note}`;
  return findProblemInEvidence(member) ?? createProblem(cause, leader ? 'restart' : 'nothing');
}
