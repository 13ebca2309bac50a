/** Determines which members are healthy and which one leads, in order to plan a rolling restart. */
import { awaitReady, type AwaitOptions } from '../health/await-ready.js';
import type { Engine } from '../../engine/index.js';
import { findLateStarters } from '../health/checks/late-starters.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { ClusterHealth } from '../plan/plan-roll.js';
import { evaluateReadiness } from '../health/readiness.js';
import { PROBE_TIMEOUT_MS, type ReadinessResult } from '../../servers/health/index.js';
import { isElecting, viewAfterElection } from '../health/await-election.js';
import { viewMembers, type EnsembleView } from '../health/view.js';
import type { StepObserver } from '../../runtime/step-observer.js';

/**
 * How long a member may be busy, in an election, or starting before it counts as unhealthy. Unhealthy members are
 * stopped without waiting for the others.
 */
const HEALTH_TIMEOUT_MS = 10_000;

/** Checks the members until all are healthy, one is in a crash loop, or the time is up. */
export async function readClusterHealth(
  engine: Engine,
  observed: ObservedEnsemble,
  { observer, ...options }: Pick<AwaitOptions, 'timeoutMs' | 'signal' | 'probe'> & { readonly observer: StepObserver },
): Promise<{ readonly health: ClusterHealth; readonly view: EnsembleView }> {
  const timeoutMs = Math.min(options.timeoutMs, HEALTH_TIMEOUT_MS);
  const { ensemble: firstView } = await awaitReady(engine, observed, { ...options, timeoutMs, level: 'in-sync' });
  // The wait ends early if a member has exited, even while the others are electing a new leader.
  const ensemble = isElecting(firstView.members)
    ? await viewAfterElection(engine, firstView.observed, { ...options, timeoutMs: PROBE_TIMEOUT_MS, observer })
    : firstView;
  const ids = ensemble.members.map(({ id }) => id);
  const late = await findLateStarters(engine, observed, ids);
  return { view: ensemble, health: { ...healthOf(evaluateReadiness(ensemble.members)), late } };
}

/** Predicts the health after a network fault has ended, when every running member will be in sync again. */
export async function predictHealthAfterFault(
  engine: Engine,
  observed: ObservedEnsemble,
  { probe, signal }: Pick<AwaitOptions, 'signal' | 'probe'>,
): Promise<{ readonly health: ClusterHealth; readonly view: EnsembleView }> {
  const view = await viewMembers(engine, observed, { probe, signal, timeoutMs: PROBE_TIMEOUT_MS });
  const running = [...observed.members.values()].filter(({ container }) => container.state === 'running');
  return {
    view,
    health: { leader: evaluateReadiness(view.members).leader, healthy: new Set(running.map(({ id }) => id)) },
  };
}

/**
 * Returns the leader and the healthy members. A member that claims to serve requests but is not in sync counts as
 * unhealthy, so it is replaced early. The step that replaces it still checks that the quorum does not depend on it.
 */
function healthOf({ leader, evaluations }: ReadinessResult): ClusterHealth {
  const healthyMembers = evaluations.filter(({ inSync, problem }) => inSync === true || !problem);
  return { leader, healthy: new Set(healthyMembers.map(({ id }) => id)) };
}
