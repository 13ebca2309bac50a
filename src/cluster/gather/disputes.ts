/** Compares the data of the running members before other members start. */
import { viewAfterElection } from '../health/await-election.js';
import { PROBE_TIMEOUT_MS } from '../../servers/health/index.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { syncingMembers, refuseDisputedSync } from '../plan/dispute-guard.js';
import type { Operation } from '../plan/operations.js';
import type { ActionContext } from '../../action-context.js';

/** Probes the running members if the operations start any member, and passes the result to `refuseDisputedSync`. */
export async function checkDisputedSync(
  observed: ObservedEnsemble,
  operations: readonly Operation[],
  { engine, probe, observer, signal }: ActionContext,
): Promise<void> {
  const running = [...observed.members.values()].filter(({ container }) => container.state === 'running');
  if (running.length < 2 || syncingMembers(operations).length === 0) return;
  const view = await viewAfterElection(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal, observer });
  refuseDisputedSync(view, operations);
}
