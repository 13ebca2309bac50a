/** Waits until an ensemble or some of its members are ready, and reports the reasons for waiting. */
import { retryUntil } from '../../runtime/async/retry-until.js';
import type { Engine } from '../../engine/index.js';
import type { ServerProbe } from '../../zookeeper/index.js';
import { usesTls } from '../model/security.js';
import { hasCrashedRecently } from './problems/container-problems.js';
import { gatherEvidence, mayBeAtConnectionLimit } from './checks/evidence.js';
import { diagnoseMembers } from './checks/diagnose.js';
import { isServing } from '../observe/servers/probe-member.js';
import { isHostGone, findLostHosts } from '../topology/lost-hosts.js';
import type { MemberView } from './member-view.js';
import { verifyMembers } from './checks/verify.js';
import { type EnsembleView, PROBE_TIMEOUT_MS, viewMembers } from './view.js';
import { addressOf, membersOf } from '../observe/addresses.js';
import { watchCrashes } from './crash-watch.js';
import { evaluateReadiness, type ReadinessCriteria, type MemberCause, type ReadinessResult } from './readiness.js';
import { observe, type ObservedEnsemble } from '../observe/observe.js';

/** By default, past crashes do not count. */
export interface AwaitOptions extends ReadinessCriteria {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly probe: ServerProbe;
  /** Also wait for members that are stopped or missing, because another process may start or recreate them. */
  readonly untilStarted?: boolean;
  /** Called with the causes after every check that finds the ensemble not ready. */
  onWait?(readiness: ReadinessResult): void;
}

export interface AwaitResult {
  readonly ensemble: EnsembleView;
  readonly readiness: ReadinessResult;
  /** Why the wait ended. */
  readonly outcome: 'ready' | 'timeout' | 'hopeless' | 'gone';
}

/**
 * Check often at first, when the ensemble is likely to become ready soon. Each query adds a line to the servers' logs,
 * so check less often later.
 */
const intervalMs = (waitedMs: number): number => (waitedMs < 5000 ? 40 : 250);
/** A question over TLS costs a starting server 25 times as much. */
const TLS_INTERVAL_MS = 200;
/** How often to ask the engine whether the containers still run. */
const OBSERVE_INTERVAL_MS = 1000;
const MAX_QUICK_VERIFICATIONS = 5;
/**
 * Waits until all is ready, a member is in a crash loop (and crashes once more during the wait), containers have exited
 * or disappeared, or the time is up. None of these throws an error. Starting servers need the CPU, so zkd queries as
 * little as possible: until all members serve, it sends one four-letter word to those that do not, and rarely asks the
 * engine.
 */
export async function awaitReady(engine: Engine, first: ObservedEnsemble, options: AwaitOptions): Promise<AwaitResult> {
  const { probe: ask, signal, timeoutMs, only, untilStarted = false } = options;
  const demand = { level: options.level ?? 'same-data', only };
  const probe = { probe: ask, timeoutMs: PROBE_TIMEOUT_MS, signal };
  const isMeant = ({ id }: MemberView): boolean => only?.includes(id) ?? true;
  const view = async (observed: ObservedEnsemble): Promise<EnsembleView> => {
    const said = await viewMembers(engine, observed, probe);
    const mayBeReady = said.members
      .filter(isMeant)
      .every((one) => Boolean(one.health.status?.mode) || mayBeAtConnectionLimit(observed, one));
    if (!mayBeReady) return said;
    const proven = await verifyMembers(engine, said, probe);
    return demand.level === 'stable' ? gatherEvidence(engine, proven, hasCrashedRecently) : proven;
  };
  const isLost = (seen: ObservedEnsemble): boolean => (untilStarted ? seen.record === undefined : isGone(seen, only));
  const serving = new Set<number>();
  const isCrashing = watchCrashes(first);
  let observed = first;
  let failedProofs = 0;
  let unanswered: EnsembleView | undefined;
  let lookedAt = performance.now();
  const look = async (): Promise<AwaitResult | undefined> => {
    const isDue = performance.now() - lookedAt > OBSERVE_INTERVAL_MS || isLost(observed);
    // A proof that keeps failing is repeated only once a second, because it writes.
    if (!isDue && failedProofs > MAX_QUICK_VERIFICATIONS) return undefined;
    if (!isDue && !(await areAllServing(engine, observed, serving, options))) return undefined;
    // The engine's last answer may be older than the start of members that serve now.
    if (isDue || untilStarted) {
      observed = await observe(engine, first.name, { details: true });
      lookedAt = performance.now();
    }
    const ensemble = await view(observed);
    const readiness = evaluateReadiness(ensemble.members, demand);
    if (readiness.ready) return { ensemble, readiness, outcome: 'ready' };
    if (isLost(observed)) return { ensemble, readiness, outcome: 'gone' };
    serving.clear();
    unanswered = ensemble.members.some(({ roundTrip }) => roundTrip?.outcome === 'silent') ? ensemble : undefined;
    failedProofs = ensemble.members.some(({ roundTrip }) => roundTrip) ? failedProofs + 1 : 0;
    const isUntried = ({ member }: MemberCause): boolean =>
      readiness.evaluations.some(({ id, serves, inSync }) => id === member && serves && inSync === null);
    options.onWait?.({ ...readiness, causes: readiness.causes.filter((cause) => !isUntried(cause)) });
    // Data does not become the same by waiting.
    if (!untilStarted && evaluateReadiness(ensemble.members, { level: 'in-sync', only }).ready)
      return { ensemble, readiness, outcome: 'hopeless' };
    // `isCrashing` must see all members each time, because it compares restart counts.
    const hopeless = [
      ...ensemble.members.filter(isCrashing),
      ...ensemble.members.filter(({ id }) => isHostGone(ensemble.observed, id)),
      ...(untilStarted
        ? []
        : ensemble.members.filter((one) => hasExited(one) || one.health.probeFailure === 'certificate-expired')),
    ];
    return hopeless.some(isMeant) ? { ensemble, readiness, outcome: 'hopeless' } : undefined;
  };
  const result = await retryUntil(look, {
    timeoutMs,
    intervalMs: usesTls(first.record) ? TLS_INTERVAL_MS : intervalMs,
    signal,
  });
  if (result?.outcome === 'ready') return result;
  const now = await observe(engine, first.name, { details: true });
  // Writes that have just had no answer would take their whole time again.
  const last = unanswered ?? (await verifyMembers(engine, await viewMembers(engine, now, probe), probe));
  const ensemble = await diagnoseMembers(engine, last);
  const readiness = evaluateReadiness(ensemble.members, demand);
  // The members may have become ready just before this last check.
  return { ensemble, readiness, outcome: readiness.ready ? 'ready' : (result?.outcome ?? 'timeout') };
}

/** Queries the members that did not serve before, and remembers those that do now. */
async function areAllServing(
  engine: Engine,
  observed: ObservedEnsemble,
  serving: Set<number>,
  { probe: ask, signal, only }: AwaitOptions,
): Promise<boolean> {
  // A slower member is left to the full check, which is due by then.
  const probe = { probe: ask, timeoutMs: OBSERVE_INTERVAL_MS, signal };
  const pending = membersOf(observed).filter(({ id }) => !serving.has(id) && (!only || only.includes(id)));
  await Promise.all(
    pending.map(async (member) => {
      if (await isServing(await addressOf(engine, observed, member), probe)) serving.add(member.id);
    }),
  );
  return pending.every(({ id }) => serving.has(id));
}

/** Whether containers are being removed by someone else. Waiting longer would not help. */
function isGone(observed: ObservedEnsemble, only: readonly number[] | undefined): boolean {
  const expectedIds = only ?? membersOf(observed).map(({ id }) => id);
  const onLostHosts = findLostHosts(observed).map(({ member }) => member.id);
  const exists = (id: number): boolean =>
    onLostHosts.includes(id) || (observed.members.get(id)?.container.state ?? 'removing') !== 'removing';
  return expectedIds.length === 0 || !expectedIds.every(exists);
}

const hasExited = ({ observed }: MemberView): boolean =>
  observed?.container.state === 'exited' || observed?.container.state === 'dead';
