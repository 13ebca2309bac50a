/** Determines which members are healthy and which one leads, in order to plan a rolling restart. */
import { awaitReady, type AwaitOptions, type AwaitResult } from '../health/await-ready.js';
import type { Engine } from '../../engine/index.js';
import { findLateStarters } from '../health/checks/late-starters.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import type { ClusterHealth } from '../plan/plan-roll.js';
import { evaluateReadiness } from '../health/readiness.js';
import { PROBE_TIMEOUT_MS, type ReadinessResult, summarizeCauses } from '../../servers/health/index.js';
import { viewMembers, type EnsembleView } from '../health/view.js';
import { type StepObserver, step } from '../../runtime/step-observer.js';
import { findProtectedMembers, hasNoClientPort } from '../health/liveness.js';
import { formatMemberIds } from '../../runtime/text/member-ids.js';
import { hasCrashed } from '../health/problems/container-problems.js';
import { isElecting, viewAfterElection } from '../health/await-election.js';
import { gatherEvidence } from '../health/checks/evidence.js';

/** How long zkd waits for all members, including those that the engine is restarting. */
const SETTLE_TIMEOUT_MS = 10_000;

interface HealthOptions extends Pick<AwaitOptions, 'timeoutMs' | 'signal' | 'probe'> {
  readonly observer: StepObserver;
  /** The members that the user wants to restart in any state, so that a long wait for them is pointless. */
  readonly givenUp?: readonly number[];
}

/** Checks the members until all that may only be slow are healthy, one of them crashes, or the time is up. */
export async function readClusterHealth(
  engine: Engine,
  observed: ObservedEnsemble,
  options: HealthOptions,
): Promise<{ readonly health: ClusterHealth; readonly view: EnsembleView }> {
  const deadline = performance.now() + options.timeoutMs;
  const timeoutMs = Math.min(options.timeoutMs, SETTLE_TIMEOUT_MS);
  const { ensemble } = await awaitReady(engine, observed, { ...options, timeoutMs, level: 'in-sync' });
  const waited = await awaitSlowMembers(engine, ensemble, { ...options, timeoutMs: deadline - performance.now() });
  const view = await awaitElection(engine, waited, options);
  const ids = view.members.map(({ id }) => id);
  const late = await findLateStarters(engine, observed, ids);
  return { view, health: { ...healthOf(view), late } };
}

async function awaitSlowMembers(engine: Engine, view: EnsembleView, options: HealthOptions): Promise<EnsembleView> {
  const { observer, givenUp = [], timeoutMs } = options;
  const only = healthOf(view).unknown.filter((id) => !givenUp.includes(id));
  if (only.length === 0 || timeoutMs <= 0) return view;
  const stepName = `wait for ${formatMemberIds(only)}, which may only be slow`;
  const onWait = (readiness: ReadinessResult): void => observer.update(stepName, summarizeCauses(readiness));
  const wait = (): Promise<AwaitResult> =>
    awaitReady(engine, view.observed, { ...options, only, level: 'in-sync', onWait });
  const { ensemble } = await step(options, stepName, wait, { isSuccess: ({ outcome }) => outcome === 'ready' });
  return ensemble;
}

/** Waits for an election, because the other waits end early if a member has exited. */
async function awaitElection(engine: Engine, view: EnsembleView, options: HealthOptions): Promise<EnsembleView> {
  if (!isElecting(view.members)) return view;
  const elected = await viewAfterElection(engine, view.observed, { ...options, timeoutMs: PROBE_TIMEOUT_MS });
  return gatherEvidence(engine, elected);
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
    health: {
      leader: evaluateReadiness(view.members).leader,
      healthy: new Set(running.map(({ id }) => id)),
      unknown: [],
    },
  };
}

function healthOf({ members }: EnsembleView): ClusterHealth {
  const { leader, evaluations } = evaluateReadiness(members);
  const healthy = new Set(evaluations.filter(({ inSync, problem }) => inSync === true || !problem).map(({ id }) => id));
  const unknown = findProtectedMembers(members).filter(({ id, change }) => !healthy.has(id) && !change);
  const crashed = members.filter(hasCrashed).map(({ id }) => id);
  const closed = members.filter(hasNoClientPort).map(({ id }) => id);
  return { leader, healthy, crashed, closed, unknown: unknown.map(({ id }) => id) };
}
