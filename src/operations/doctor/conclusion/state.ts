/** Describes the state of the running servers in one sentence. Pure. */
import { formatCount, pluralize } from '../../../runtime/text/plural.js';
import { isQuorum, quorumOf } from '../../../zookeeper/index.js';
import { keepsCrashing } from '../checks/crashes.js';
import { describeVotes, hasUnequalVotes } from '../checks/quorum.js';
import { rejectsConnections } from '../checks/log.js';
import type { Facts } from '../facts.js';
import { metricOf, partsOf } from '../finding.js';
import { hasQuorum, isAvailable, isResponding, listStandalone } from '../members.js';
import { findUnreachableMachine } from '../unreachable.js';
import type { State } from './conclude.js';
import { measureOutage } from './outage.js';
import type { CheckFinding, Problem } from './ranking.js';

export function describeLiveState(facts: Facts, checks: readonly CheckFinding[], problems: readonly Problem[]): State {
  const { servers, portDenial } = facts;
  if (portDenial) return { state: 'unknown', summary: `querying the servers ${portDenial.reason}` };
  if (!hasQuorum(facts) && servers.some(isAvailable)) return describeStandalone(facts);
  if (servers.length > 0 && servers.every(isAvailable)) return describeServing(facts, checks, problems);
  const outage = measureOutage(facts);
  if (hasQuorum(facts))
    return { state: 'degraded', summary: `${countServing(facts)}, and the ensemble has a quorum`, outage };
  if (servers.some(rejectsConnections))
    return { state: 'degraded', summary: 'new connections from this machine are rejected', outage };
  return { state: 'down', summary: describeOutage(facts), outage };
}

const formatShare = (count: number, total: number, activity: string): string =>
  `${count} of ${formatCount(total, 'server')} ${pluralize(count, 'is', 'are')} ${activity}`;

function describeStandalone(facts: Facts): State {
  const { servers } = facts;
  const share = formatShare(listStandalone(facts).length, servers.length, 'running standalone');
  const outage = servers.every(isAvailable) ? undefined : measureOutage(facts);
  return { state: 'degraded', summary: `${share}, and there is no quorum`, outage };
}

function countServing({ servers, voters }: Facts): string {
  const total = Math.max(servers.length, voters + servers.filter(({ isVoter }) => !isVoter).length);
  if (total === 1) return 'the server is serving';
  const count = servers.filter(isAvailable).length;
  if (total === servers.length) return formatShare(count, total, 'serving');
  return `${formatShare(count, total, 'serving')} (${total - servers.length} not checked)`;
}

function describeOutage(facts: Facts): string {
  const { servers, voters, membership } = facts;
  const voting = servers.filter(({ isVoter }) => isVoter);
  const crashing = voting.filter((server) => keepsCrashing(server, facts));
  const known = voting.filter((server) => isResponding(server) || (server.runtime && !findUnreachableMachine(server)));
  const running = known.filter(
    (server) => isResponding(server) || (server.runtime?.state === 'running' && !crashing.includes(server)),
  );
  const isKnown = known.length === voting.length;
  const activity = isKnown ? 'running' : 'responding';
  if (servers.length === 1 && crashing.length > 0) return 'the server keeps crashing';
  if (servers.length === 1)
    return running.length > 0 ? 'the server is running, but commits no write' : `the server is not ${activity}`;
  const share = formatShare(running.length, voting.length, activity);
  if (voting.length < voters) return `${share}, and none commits a write (${voters - voting.length} more not checked)`;
  if (hasUnequalVotes(membership)) {
    const ids = running.flatMap(({ id }) => id ?? []);
    if (isQuorum(membership, ids)) return `${share}, but none commits a write`;
    return `${share}, which is not a quorum with ${describeVotes(membership)}`;
  }
  const needed = quorumOf(voters);
  return running.length < needed ? `${share}, and a quorum needs ${needed}` : `${share}, but none commits a write`;
}

function describeServing(facts: Facts, checks: readonly CheckFinding[], problems: readonly Problem[]): State {
  const report = (state: State['state'], rest: string): State => ({
    state,
    summary: countServing(facts) + rest,
  });
  const urgent = problems.filter(({ rank }) => rank !== 'hygiene');
  const isCurrent = urgent.some(({ hasFailed, rank }) => hasFailed || rank === 'data' || rank === 'fact');
  if (isCurrent) return report('degraded', ', but there is a problem');
  const [followers = Infinity] = facts.servers.flatMap((server) => metricOf(server, 'synced_followers') ?? []);
  if (followers + 1 < facts.voters)
    return report('degraded', `, but the leader has only ${followers} of ${facts.voters - 1} followers`);
  if (urgent.length > 0) return report('serving', ', but there are signs of a recent problem');
  const skipped = checks.filter((check) => check.status === 'unknown' && !needsOnlyDeep(check)).length;
  const notes = [describeWarnings(problems), skipped > 0 ? `. ${formatCount(skipped, 'check')} could not run` : ''];
  const isVerified = facts.servers.filter(({ hasCommitted }) => hasCommitted).length >= facts.voters;
  return report(isVerified ? 'healthy' : 'serving', notes.join(''));
}

/** These checks are incomplete on every ensemble without `--deep`, so that says nothing about this one. */
const DEEP_CHECKS = ['large-znodes', 'counters'];

const needsOnlyDeep = (check: CheckFinding): boolean =>
  DEEP_CHECKS.includes(check.id) && partsOf(check).every(({ significance }) => significance?.needsDeep);

function describeWarnings(problems: readonly Problem[]): string {
  if (problems.some(({ check }) => check === 'persistence'))
    return '. The data is not stored safely: see "persistence"';
  return problems.length > 0 ? '. No warning below is urgent' : '';
}
