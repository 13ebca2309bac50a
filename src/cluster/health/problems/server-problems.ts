/** What keeps a member from being in sync, by its server's answers or their absence. Pure. */
import { quorumOf, withoutClientPart } from '../../model/members.js';
import { containerProblem, evidentProblem } from './container-problems.js';
import { epochUnder, type MemberHealth } from '../../observe/servers/probe-member.js';
import { findClaimant, findLeader } from '../leader.js';
import { hasRoundTrip, hasTimedOut, isAtLimit, isVoter, type MemberView } from '../member-view.js';
import { problem, type Problem } from './problem.js';

interface Context {
  readonly voters: number;
  readonly alive: number;
  readonly claimant: MemberView | undefined;
  readonly leader: MemberView | undefined;
  readonly members: readonly MemberView[];
}

export function syncProblem(member: MemberView, all: readonly MemberView[]): Problem | undefined {
  const voters = all.filter(isVoter);
  const alive = voters.filter(
    ({ observed, health }) =>
      observed?.container.state === 'running' && (health.silence === null || observed.container.trouble === undefined),
  ).length;
  const members = all.filter(({ change }) => !change);
  return problemOf(member, {
    voters: voters.length,
    alive,
    claimant: findClaimant(all),
    leader: findLeader(all),
    members,
  });
}

function problemOf(member: MemberView, context: Context): Problem | undefined {
  if (member.change) return problem(`it is ${member.change} the ensemble, and that is not finished`, 'up');
  return containerProblem(member) ?? (isAtLimit(member) ? undefined : serverProblem(member, context));
}

/** Without its container, less can be said of a server. */
const FOREIGN_SILENCES: Partial<Record<NonNullable<MemberHealth['silence']>, string>> = {
  'port-closed': 'its client port cannot be reached',
  closed: 'it closes the connection: it does not run, has too many connections, or TLS does not match',
  'not-serving': 'it runs, but is part of no quorum',
  'tls-failed': 'the TLS handshake fails',
};

function serverProblem(member: MemberView, context: Context): Problem | undefined {
  const { health, observed } = member;
  const trouble = observed?.container.trouble;
  if (health.silence !== null && trouble !== undefined) return problem(trouble, 'nothing');
  if (member.foreign && health.tlsProblem) {
    const found = problem(`it ${health.tlsProblem}`, 'nothing');
    return health.silence === 'certificate-expired' ? { ...found, kind: 'certificate-expired' } : found;
  }
  const unheard = member.foreign && health.silence && FOREIGN_SILENCES[health.silence];
  if (unheard) return problem(unheard, 'nothing');
  if (health.serverId !== null && health.serverId !== member.id)
    return problem(`wrong myid: it identifies itself as member ${health.serverId}`, 'rebuild');
  if (health.silence === 'not-whitelisted')
    return problem('it does not allow the four-letter words zkd asks (4lw.commands.whitelist)', 'logs');
  if (health.silence === 'certificate-expired')
    return { ...problem('its certificate has expired', 'up'), kind: 'certificate-expired' };
  if (health.silence === 'tls-failed') return problem('its TLS files do not fit the keys of the ensemble', 'up');
  if (!health.status?.mode)
    return evidentProblem(member) ?? withLoggedCause(silenceProblem(member, context), member, context);
  const listed = membershipCause(member, context);
  if (listed !== null) return problem(listed, 'logs');
  return roleProblem(member, context) ?? writeProblem(member, context);
}

/** Adds what the member's log says about its peers, or its last exception. A peer that is down has its own cause. */
function withLoggedCause(
  found: Problem,
  { evidence }: MemberView,
  { members, alive, voters, leader }: Context,
): Problem {
  if (alive < quorumOf(voters)) return found;
  const isDown = (peer: number | undefined): boolean =>
    members.some((one) => one.id === peer && containerProblem(one) !== undefined);
  const logged = evidence?.findings?.find(({ explainsOutage, peer }) => explainsOutage && !isDown(peer));
  if (!logged) return found;
  // A rebuild needs a leader to get the data from.
  const cure = leader && logged.cure ? logged.cure : found.cure;
  return { ...found, cause: `${found.cause}; ${logged.cause}`, cure };
}

function silenceProblem({ health, otherNetworks: networks = [] }: MemberView, context: Context): Problem {
  if (health.silence === 'silent') return problem('it does not answer on its client port (timeout)', 'restart');
  if (health.silence !== 'port-closed' && health.silence !== 'closed') return electionProblem(context);
  if (networks.length === 0) return problem('its client port is closed', 'restart');
  const why = `it is also connected to ${networks.join(', ')}, and Docker may have moved the published port there`;
  return { cause: `its client port is closed: ${why}`, cure: { by: 'disconnect', networks } };
}

function electionProblem({ voters, alive, leader }: Context): Problem {
  if (alive < quorumOf(voters))
    return problem(`no quorum: ${alive} of ${voters} voting members run, ${quorumOf(voters)} are needed`, 'nothing');
  if (leader) return problem(`looking for the leader (member ${leader.id} leads)`, 'restart');
  return problem('looking for a leader: the election is not over', 'nothing');
}

function membershipCause(member: MemberView, { members, claimant: leader }: Context): string | null {
  const { servers } = member.health;
  const isAlone = member.health.status?.mode === 'standalone';
  if (isAlone) return members.length > 1 ? 'it runs standalone, not as a member of the ensemble' : null;
  if (servers === null) return null;
  const missing = members.filter(({ id, foreign }) => !foreign && !servers.has(id)).map(({ id }) => id);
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

function roleProblem(member: MemberView, context: Context): Problem | undefined {
  const { voters, claimant, members } = context;
  const { health } = member;
  const mode = health.status?.mode;
  if (mode === 'standalone') return undefined;
  if (!claimant) {
    if (members.some(isAtLimit) || member.foreign?.unnamed) return undefined;
    const mayHaveLeader = hasRoundTrip(member) || members.some((one) => one.health.silence === 'silent');
    const why = mayHaveLeader ? 'its leader does not answer' : 'no member leads';
    return problem(`it ${mode === 'observer' ? 'observes' : 'follows'}, but ${why}`, 'nothing');
  }
  if (member === claimant) {
    const synced = health.syncedFollowers ?? Infinity;
    // Do not blame the leader for followers that have a cause of their own.
    const well = members.filter((other) => other !== member && isVoter(other) && !problemOf(other, context));
    return synced < well.length
      ? problem(`leads, but only ${synced} of ${voters - 1} followers are in sync`, 'nothing')
      : undefined;
  }
  const own = epochUnder(claimant.health, health);
  const leading = claimant.health.epoch;
  if (mode === 'leader')
    return problem(`it says that it leads, but member ${claimant.id} leads in epoch ${leading}`, 'restart');
  const wanted = health.role === 'observer' ? 'observer' : 'follower';
  const withArticle = (word: string | null | undefined): string => (word === 'observer' ? 'an observer' : `a ${word}`);
  if (mode !== wanted) return problem(`it is ${withArticle(mode)}, not ${withArticle(wanted)}`, 'logs');
  return own !== null && leading !== null && own !== leading
    ? problem(`in epoch ${own}, the leader is in epoch ${leading}`, 'nothing')
    : undefined;
}

function writeProblem(member: MemberView, { leader }: Context): Problem | undefined {
  if (hasRoundTrip(member)) return undefined;
  if (!member.roundTrip) return problem('no write through it was tried yet', 'nothing');
  const limit = hasTimedOut(member) ? ' (timeout)' : '';
  const cause = `it reports mode ${member.health.status?.mode}, but a write through it does not succeed${limit}`;
  return evidentProblem(member) ?? problem(cause, leader ? 'restart' : 'nothing');
}
