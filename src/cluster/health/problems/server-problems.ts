/** What keeps a member from being in sync, by its server's answers or their absence. Pure. */
import { quorumOf, withoutClientPart } from '../../model/members.js';
import { findContainerProblem, findProblemInEvidence } from './container-problems.js';
import { effectiveEpoch, type MemberHealth } from '../../observe/servers/probe-member.js';
import { findClaimedLeader, findLeader } from '../leader.js';
import { hasRoundTrip, hasTimedOut, isAtConnectionLimit, isVoter, type MemberView } from '../member-view.js';
import { createProblem, type Problem } from './problem.js';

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
  if (member.change) return createProblem(`it is ${member.change} the ensemble, and that is not finished`, 'up');
  return findContainerProblem(member) ?? (isAtConnectionLimit(member) ? undefined : findServerProblem(member, context));
}

/** Without its container, less can be said of a server. */
const EXTERNAL_PROBE_CAUSES: Partial<Record<NonNullable<MemberHealth['probeFailure']>, string>> = {
  'port-closed': 'its client port cannot be reached',
  closed: 'it closes the connection: it does not run, has too many connections, or TLS does not match',
  'not-serving': 'it runs, but is part of no quorum',
  'tls-failed': 'the TLS handshake fails',
};

function findServerProblem(member: MemberView, context: Context): Problem | undefined {
  const { health, observed } = member;
  const trouble = observed?.container.swarmError;
  if (health.probeFailure !== null && trouble !== undefined) return createProblem(trouble, 'nothing');
  if (member.external && health.tlsProblem) {
    const found = createProblem(`it ${health.tlsProblem}`, 'nothing');
    return health.probeFailure === 'certificate-expired' ? { ...found, kind: 'certificate-expired' } : found;
  }
  const externalCause = member.external && health.probeFailure && EXTERNAL_PROBE_CAUSES[health.probeFailure];
  if (externalCause) return createProblem(externalCause, 'nothing');
  if (health.serverId !== null && health.serverId !== member.id)
    return createProblem(`wrong myid: it identifies itself as member ${health.serverId}`, 'rebuild');
  if (health.probeFailure === 'not-whitelisted')
    return createProblem('it does not allow the four-letter words zkd asks (4lw.commands.whitelist)', 'logs');
  if (health.probeFailure === 'certificate-expired')
    return { ...createProblem('its certificate has expired', 'up'), kind: 'certificate-expired' };
  if (health.probeFailure === 'tls-failed')
    return createProblem('its TLS files do not fit the keys of the ensemble', 'up');
  if (!health.status?.mode)
    return findProblemInEvidence(member) ?? withLoggedCause(explainProbeFailure(member, context), member, context);
  const listed = findMembershipCause(member, context);
  if (listed !== null) return createProblem(listed, 'logs');
  return findRoleProblem(member, context) ?? findWriteProblem(member, context);
}

/** Adds what the member's log says about its peers, or its last exception. A peer that is down has its own cause. */
function withLoggedCause(
  found: Problem,
  { evidence }: MemberView,
  { members, runningVoters, voters, leader }: Context,
): Problem {
  if (runningVoters < quorumOf(voters)) return found;
  const isDown = (peer: number | undefined): boolean =>
    members.some((one) => one.id === peer && findContainerProblem(one) !== undefined);
  const logged = evidence?.findings?.find(({ explainsOutage, peer }) => explainsOutage && !isDown(peer));
  if (!logged) return found;
  // A rebuild needs a leader to get the data from.
  const remedy = leader && logged.remedy ? logged.remedy : found.remedy;
  return { ...found, cause: `${found.cause}; ${logged.cause}`, remedy };
}

function explainProbeFailure({ health, otherNetworks: networks = [] }: MemberView, context: Context): Problem {
  if (health.probeFailure === 'silent')
    return createProblem('it does not answer on its client port (timeout)', 'restart');
  if (health.probeFailure !== 'port-closed' && health.probeFailure !== 'closed') return explainElection(context);
  if (networks.length === 0) return createProblem('its client port is closed', 'restart');
  const why = `it is also connected to ${networks.join(', ')}, and Docker may have moved the published port there`;
  return { cause: `its client port is closed: ${why}`, remedy: { action: 'disconnect', networks } };
}

function explainElection({ voters, runningVoters, leader }: Context): Problem {
  if (runningVoters < quorumOf(voters))
    return createProblem(
      `no quorum: ${runningVoters} of ${voters} voting members run, ${quorumOf(voters)} are needed`,
      'nothing',
    );
  if (leader) return createProblem(`looking for the leader (member ${leader.id} leads)`, 'restart');
  return createProblem('looking for a leader: the election is not over', 'nothing');
}

function findMembershipCause(member: MemberView, { members, claimedLeader: leader }: Context): string | null {
  const { servers } = member.health;
  const isStandalone = member.health.status?.mode === 'standalone';
  if (isStandalone) return members.length > 1 ? 'it runs standalone, not as a member of the ensemble' : null;
  if (servers === null) return null;
  const missing = members.filter(({ id, external }) => !external && !servers.has(id)).map(({ id }) => id);
  if (missing.includes(member.id)) return 'it is not in the peer list of its own configuration';
  if (missing.length > 0)
    return `its configuration does not list member${missing.length > 1 ? 's' : ''} ${missing.join(', ')}`;
  const reference = leader?.health.servers;
  if (leader && reference && !reference.has(member.id))
    return `not in the peer list of the leader (member ${leader.id})`;
  const listed = (map: ReadonlyMap<number, string>): string => [...map].sort(([a], [b]) => a - b).join('\n');
  const own = listed(servers);
  const leading = listed(reference ?? servers);
  // During a conversion to TLS, one of them may have dropped the client parts before the other.
  const isSame = [own, withoutClientPart(own)].includes(leading) || own === withoutClientPart(leading);
  return isSame ? null : 'it lists other servers than the leader';
}

function findRoleProblem(member: MemberView, context: Context): Problem | undefined {
  const { voters, claimedLeader, members } = context;
  const { health } = member;
  const mode = health.status?.mode;
  if (mode === 'standalone') return undefined;
  if (!claimedLeader) {
    if (members.some(isAtConnectionLimit) || member.external?.uncheckedCount) return undefined;
    const mayHaveLeader = hasRoundTrip(member) || members.some((one) => one.health.probeFailure === 'silent');
    const why = mayHaveLeader ? 'its leader does not answer' : 'no member leads';
    return createProblem(`it ${mode === 'observer' ? 'observes' : 'follows'}, but ${why}`, 'nothing');
  }
  if (member === claimedLeader) {
    const synced = health.syncedFollowers ?? Infinity;
    // Do not blame the leader for followers that have a cause of their own.
    const healthyFollowers = members.filter(
      (other) => other !== member && isVoter(other) && !findProblem(other, context),
    );
    return synced < healthyFollowers.length
      ? createProblem(`leads, but only ${synced} of ${voters - 1} followers are in sync`, 'nothing')
      : undefined;
  }
  const own = effectiveEpoch(claimedLeader.health, health);
  const leading = claimedLeader.health.epoch;
  if (mode === 'leader')
    return createProblem(`it says that it leads, but member ${claimedLeader.id} leads in epoch ${leading}`, 'restart');
  const wanted = health.role === 'observer' ? 'observer' : 'follower';
  const withArticle = (word: string | null | undefined): string => (word === 'observer' ? 'an observer' : `a ${word}`);
  if (mode !== wanted) return createProblem(`it is ${withArticle(mode)}, not ${withArticle(wanted)}`, 'logs');
  return own !== null && leading !== null && own !== leading
    ? createProblem(`in epoch ${own}, the leader is in epoch ${leading}`, 'nothing')
    : undefined;
}

function findWriteProblem(member: MemberView, { leader }: Context): Problem | undefined {
  if (hasRoundTrip(member)) return undefined;
  if (!member.roundTrip) return createProblem('no write through it was tried yet', 'nothing');
  const limit = hasTimedOut(member) ? ' (timeout)' : '';
  const cause = `it reports mode ${member.health.status?.mode}, but a write through it does not succeed${limit}`;
  return findProblemInEvidence(member) ?? createProblem(cause, leader ? 'restart' : 'nothing');
}
