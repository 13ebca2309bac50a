/** Explains, with the help of its container, why a member of an ensemble that zkd manages does not respond. Pure. */
import {
  findLeader,
  quorumOf,
  isAtConnectionLimit,
  isVoter,
  createProblem,
  TIMEOUT_PROBLEM,
  type Problem,
} from '../../../servers/health/index.js';
import type { MemberView } from '../member-view.js';
import { findContainerProblem, findProblemInEvidence } from './container-problems.js';
import type { StartPhase } from '../../../servers/server-log/index.js';
import { startPhaseOf } from '../liveness.js';

interface Election {
  readonly voters: number;
  readonly runningVoters: number;
  readonly leader: MemberView | undefined;
  readonly members: readonly MemberView[];
}

export function findAccessProblem(member: MemberView): Problem | undefined {
  const containerProblem = findContainerProblem(member);
  if (containerProblem || isAtConnectionLimit(member)) return containerProblem;
  const swarmError = member.observed?.container.swarmError;
  if (member.health.probeFailure === null || swarmError === undefined) return undefined;
  return createProblem(swarmError, 'nothing');
}

const START_CAUSES: Readonly<Record<StartPhase, string>> = {
  launching: 'it is still starting',
  loading: 'it is still loading its data',
  joining: 'it is still starting, and has loaded its data',
  syncing: 'it is still receiving data from the leader',
};

export function explainMissingMode(member: MemberView, all: readonly MemberView[]): Problem {
  const phase = startPhaseOf(member);
  if (phase) return createProblem(START_CAUSES[phase], 'nothing');
  const voters = all.filter(isVoter);
  const election: Election = {
    voters: voters.length,
    runningVoters: voters.filter(isRunning).length,
    leader: findLeader(all),
    members: all.filter(({ change }) => !change),
  };
  return findProblemInEvidence(member) ?? withLoggedCause(explainProbeFailure(member, election), member, election);
}

const isRunning = ({ observed, health }: MemberView): boolean =>
  observed?.container.state === 'running' &&
  (health.probeFailure === null || observed.container.swarmError === undefined);

/**
 * Adds what the member's log says about its peers, or its last exception. Peers that are down are not mentioned,
 * because they are reported separately.
 */
function withLoggedCause(
  baseProblem: Problem,
  { evidence }: MemberView,
  { members, runningVoters, voters, leader }: Election,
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

function explainProbeFailure({ health, otherNetworks: networks = [] }: MemberView, election: Election): Problem {
  if (health.probeFailure === 'silent') return TIMEOUT_PROBLEM;
  if (health.probeFailure !== 'port-closed' && health.probeFailure !== 'closed') return explainElection(election);
  if (networks.length === 0) return createProblem('its client port is closed', 'restart');
  const reason = `it is also connected to ${networks.join(', ')}, and Docker may have moved the published port there`;
  return { cause: `its client port is closed: ${reason}`, remedy: { action: 'disconnect', networks } };
}

function explainElection({ voters, runningVoters, leader }: Election): Problem {
  if (runningVoters < quorumOf(voters))
    return createProblem(
      `no quorum: ${runningVoters} of ${voters} voting members are running, but ${quorumOf(voters)} are needed`,
      'nothing',
    );
  if (leader)
    return createProblem(`it is still looking for a leader, although member ${leader.id} is the leader`, 'restart');
  return createProblem('it is looking for a leader: the election is not over', 'nothing');
}
