/** Reads the members' state when a command has to check the quorum. */
import type { Engine } from '../../engine/index.js';
import { step, type StepObserver } from '../../runtime/step-observer.js';
import { quorumOf, type ViewOptions } from '../../servers/health/index.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { verifyMembers } from './checks/verify.js';
import type { MemberView } from './member-view.js';
import { viewMembers, type EnsembleView } from './view.js';
import { waitUntil } from '../../runtime/async/retry-until.js';

/** An election in a healthy ensemble takes less than this. */
const ELECTION_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 100;
const STEP_NAME = 'wait until the election is over';

/**
 * Returns the members' verified state as soon as no election is running, or after ten seconds at the latest. During an
 * election no member serves clients, so a healthy ensemble would look as if it had already lost its quorum.
 */
export async function viewAfterElection(
  engine: Engine,
  observed: ObservedEnsemble,
  { observer, ...probe }: ViewOptions & { readonly observer: StepObserver },
): Promise<EnsembleView> {
  const first = await viewMembers(engine, observed, probe);
  if (!isElecting(first.members)) return verifyMembers(engine, first, probe);
  let last = first;
  const isElectionOver = async (): Promise<boolean> => {
    last = await viewMembers(engine, observed, probe);
    return !isElecting(last.members);
  };
  const { signal } = probe;
  const pollOptions = { timeoutMs: ELECTION_TIMEOUT_MS, intervalMs: POLL_INTERVAL_MS, signal };
  await step({ observer, signal }, STEP_NAME, () => waitUntil(isElectionOver, pollOptions), {
    isSuccess: (isOver) => isOver,
  });
  return verifyMembers(engine, last, probe);
}

/** Returns whether enough voting members respond to form a quorum, but have not formed one yet. */
export function isElecting(members: readonly MemberView[]): boolean {
  const voters = members.filter(({ health }) => health.role === 'participant');
  const responding = voters.filter(
    ({ health }) => health.probeFailure === null || health.probeFailure === 'not-serving',
  );
  const serving = responding.filter(({ health }) => health.status?.mode);
  const quorum = quorumOf(voters.length);
  return serving.length < quorum && responding.length >= quorum;
}
