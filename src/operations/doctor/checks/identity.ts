/** Checks that the servers are one ensemble with the same data. Pure. */
import { PASS_EACH_SERVER } from '../../../servers/connection/index.js';
import { cmd, inNewContainers, type Suggestion } from '../../../runtime/text/suggestion.js';
import type { Facts } from '../facts.js';
import {
  fail,
  isLeader,
  metricOf,
  unknownWithoutWord,
  pass,
  combineFindings,
  unknown,
  warn,
  type Check,
  type Finding,
  isNoResponse,
} from '../finding.js';
import { describeCauses } from './ensemble.js';
import { formatCount } from '../../../runtime/text/plural.js';

const USE_SAME_SERVER_LINES = inNewContainers(
  'Use the same server.N lines on all members, or pass only the servers of one ensemble',
);

const SAVE_EACH_SIDE =
  'Before any restart, stop the clients, copy the version-2 folders of all servers, and run "zkd znode export" on one server of each side';
const COMPARE_SIDES = 'Compare the sides with "zkd znode diff", and choose the data to keep';

const REUNITE_SIDES: readonly Suggestion[] = [
  `If these servers should be one ensemble, each side can accept writes that the other lacks. ${SAVE_EACH_SIDE}`,
  `${COMPARE_SIDES}. Stop the other side, and move its version-2 folders aside. Only one server may run with each myid`,
  USE_SAME_SERVER_LINES,
];

/** Emptied members can be the majority, and the one that differs then has the last copy. */
const RESOLVE_DIFFERENCE: readonly Suggestion[] = [
  `Even a majority can have the wrong data. ${SAVE_EACH_SIDE}`,
  `${COMPARE_SIDES}. Only then, and while all others serve, stop the member that differs, move its version-2 folders aside, and start it again. Add what is missing with "zkd znode import"`,
];

export const checkOneEnsemble: Check = ({ servers, identity }) => {
  const { ensembles, balancers } = identity ?? { ensembles: [], balancers: [] };
  const mixed = balancers.filter(({ isMixed }) => isMixed).map(({ name }) => name);
  if (mixed.length > 0)
    return fail(`the servers behind ${mixed.join(', ')} are not one ensemble`, PASS_EACH_SERVER, ...REUNITE_SIDES);
  const leaders = servers.filter((server) => isLeader(server) && server.samples.at(-1)?.mode === server.status?.mode);
  const isSplit = leaders.length > 1 || (servers.length > 1 && leaders[0]?.status?.mode === 'standalone');
  if (isSplit)
    return fail(leaders.map(({ name, status }) => `${name} is ${status?.mode}`).join(', '), ...REUNITE_SIDES);
  if (ensembles && ensembles.length > 1) {
    const groups = ensembles.map((names) => names.join(', ')).join('; ');
    return fail(
      `the servers commit their writes in ${ensembles.length} separate ensembles: ${groups}`,
      ...REUNITE_SIDES,
    );
  }
  const withMemberList = servers.filter(({ members }) => members !== undefined);
  if (new Set(withMemberList.map(({ members }) => members)).size > 1)
    return fail(
      withMemberList.map(({ name, members }) => `${name} lists ${members}`).join('; '),
      USE_SAME_SERVER_LINES,
    );
  if (leaders[0]?.status?.mode === 'standalone') return pass('there is only one server');
  if (withMemberList.length < servers.length) return unknown('not every server lists its members');
  const isVerified =
    !identity || servers.length + balancers.length === 1 || (ensembles?.[0]?.length ?? 0) >= servers.length;
  return isVerified
    ? pass(`all servers list the members ${withMemberList[0]?.members}`)
    : unknown(`all servers list the members ${withMemberList[0]?.members}, but their writes could not be compared`);
};

/** The checks whose evidence does not depend on which server responds. */
const SERVER_INDEPENDENT_CHECKS = ['one-ensemble', 'large-znodes', 'counters', 'open-access', 'certificates'];

/**
 * Adjusts the finding of a check for load balancers. Adds the problems of the servers behind a balancer. If a check
 * cannot be made because of a balancer, gives the balancer as the reason.
 */
export function explainBalancers(id: string, finding: Finding, { servers, identity }: Facts): Finding {
  const balancers = identity?.balancers ?? [];
  const failing = balancers.filter(({ cause, isMixed }) => cause !== undefined && !isMixed);
  if (id === 'quorum' && finding.status !== 'fail' && failing.length > 0)
    return combineFindings([finding, ...failing.map(({ name, cause }) => warn(`${name}: ${cause}`, PASS_EACH_SERVER))]);
  const isOnlyBalancers =
    servers.length > 0 && servers.every(({ name }) => balancers.some((balancer) => balancer.name === name));
  if (!isOnlyBalancers || finding.status !== 'unknown') return finding;
  if (SERVER_INDEPENDENT_CHECKS.includes(id) && !isNoResponse(finding)) return finding;
  return unknown('the address reaches a different server with each connection', PASS_EACH_SERVER);
}

export const checkSameData: Check = ({ servers, orphans, statusFixes, identity, chroot }) => {
  const differing = servers.filter(({ causeKind }) => causeKind === 'data-differs');
  // If the servers may belong to different ensembles, their data may differ for a good reason, so zkd does not suggest
  // discarding it.
  const fixes =
    identity && !identity.ensembles ? ['Check that the servers are members of the same ensemble'] : RESOLVE_DIFFERENCE;
  if (differing.length > 0) return fail(describeCauses(differing), ...(statusFixes.length > 0 ? statusFixes : fixes));
  const [orphan] = orphans ?? [];
  if (orphans && orphan !== undefined)
    return fail(
      `found ${formatCount(orphans.length, 'ephemeral znode')} without a session, such as ${orphan}`,
      suggestRemoval(orphan, chroot),
    );
  if (!servers.every((server) => server.sameData)) return unknown('not all members could be compared with the leader');
  const hasNoEphemerals = servers.every((server) => metricOf(server, 'ephemerals_count') === 0);
  return orphans || hasNoEphemerals
    ? pass("no member's data differs, and each ephemeral znode belongs to a live session")
    : combineFindings(servers.map((server) => unknownWithoutWord(server, 'dump')));
};

/**
 * Suggests how to remove a znode. The command runs with the user's chroot, so the path must be relative to the chroot.
 */
function suggestRemoval(path: string, chroot = ''): Suggestion {
  return path.startsWith(`${chroot}/`)
    ? cmd`zkd znode rm ${path.slice(chroot.length)}`
    : `Remove it with a connection string that does not have the chroot ${chroot}`;
}
