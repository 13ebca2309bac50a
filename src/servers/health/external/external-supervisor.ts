/** Explains why a server that is known only by its address does not respond. Pure. */
import type { MemberHealth } from '../probes/probe-member.js';
import { createProblem, TIMEOUT_PROBLEM, type Problem } from '../problems/problem.js';
import type { ServerView } from '../server-view.js';
import type { Supervisor } from '../supervisor.js';

/** The causes for external servers. They are less specific, because zkd cannot inspect a container. */
const EXTERNAL_PROBE_CAUSES: Partial<Record<NonNullable<MemberHealth['probeFailure']>, string>> = {
  'port-closed': 'its client port cannot be reached',
  closed: 'it closes the connection: it is not running, has too many connections, or expects different TLS settings',
  'not-serving': 'it is running, but is not part of a quorum',
  'tls-failed': 'the TLS handshake fails',
};

const NO_MODE_PROBLEM = createProblem(
  'its response to "srvr" has no mode, so it may not be a ZooKeeper server',
  'nothing',
);

export const ADDRESSES_ONLY: Supervisor<ServerView> = {
  servesWithoutStatus: ({ health }) => (health.probeFailure === 'not-serving' ? false : null),
  findAccessProblem: ({ health }) => findExternalProbeProblem(health),
  explainMissingMode: ({ health }) => (health.probeFailure === 'silent' ? TIMEOUT_PROBLEM : NO_MODE_PROBLEM),
};

function findExternalProbeProblem({ tlsProblem, downCause, probeFailure }: MemberHealth): Problem | undefined {
  if (tlsProblem) {
    const problem = createProblem(`it ${tlsProblem}`, 'nothing');
    return probeFailure === 'certificate-expired' ? { ...problem, kind: 'certificate-expired' } : problem;
  }
  const cause = downCause ?? (probeFailure && EXTERNAL_PROBE_CAUSES[probeFailure]);
  return cause ? createProblem(cause, 'nothing') : undefined;
}
