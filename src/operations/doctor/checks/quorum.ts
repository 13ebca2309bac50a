/** Checks that the ensemble has a quorum, and that it would keep it after a failure. Pure. */
import { formatCount } from '../../../runtime/text/plural.js';
import type { Facts } from '../facts.js';
import { fail, metricOf, pass, suggestChange, unknown, warn, type Check, type Finding } from '../finding.js';
import { describeCauses, explainFailure, LIST_ALL_MEMBERS, suggestRepairs } from './ensemble.js';
import { explainOutage } from './log.js';
import { explainPodOutage } from './pods.js';

const RAISE_TIMEOUT = 'If the servers are only busy, raise --timeout, up to 20s';

export const checkQuorum: Check = (facts) => {
  const { servers } = facts;
  const unavailable = servers
    .filter(({ hasCommitted, isAtLimit }) => !hasCommitted && !isAtLimit)
    .map((server) => ({ ...server, cause: explainFailure(server, facts).cause }));
  const hasTimeouts = unavailable.some(
    (server) => server.hasTimedOut && !explainOutage(server, facts) && !explainPodOutage(server, facts),
  );
  const fixes = [...(hasTimeouts ? [RAISE_TIMEOUT] : []), ...suggestRepairs(facts, unavailable)];
  if (unavailable.length === servers.length)
    return fail(`no server commits a write${hasTimeouts ? ' in time' : ''}. ${describeCauses(unavailable)}`, ...fixes);
  if (unavailable.length > 0) return warn(describeCauses(unavailable), ...fixes);
  return checkVoterCount(facts);
};

/** Checks that all voting members serve requests, and that there are enough of them to tolerate a failure. */
function checkVoterCount({ servers, voters, identity }: Facts): Finding {
  const synced = servers
    .flatMap((server) => metricOf(server, 'synced_followers') ?? [])
    .map((followers) => followers + 1);
  const committing = servers.filter(({ isVoter, hasCommitted }) => isVoter && hasCommitted);
  const serving = Math.max(committing.length, ...synced);
  const message = `${serving} of ${voters} voting members are confirmed to be serving requests`;
  if (serving < voters) {
    const report = synced.length > 0 ? warn : unknown;
    return report(message, LIST_ALL_MEMBERS);
  }
  const isManaged = identity === undefined && servers.some(({ runtime }) => runtime?.ensemble !== undefined);
  if (voters === 1 && isManaged)
    return pass('the only voting member is serving requests (--size 1 tolerates no failure)');
  const size = Math.max(voters + 1, 3);
  const growth = { flags: ['--size', String(size), '--yes'], general: `Run ${size} voting members` };
  const fixes = servers.slice(0, 1).map((server) => suggestChange(server, growth));
  if (voters < 3)
    return warn(`with ${formatCount(voters, 'voting member')}, the ensemble tolerates no failure`, ...fixes);
  if (voters % 2 === 0) return warn(`${voters} voting members tolerate no more failures than ${voters - 1}`, ...fixes);
  return pass(message);
}
