/** Waits until an ensemble or some of its members are ready, and reports the reasons for waiting. */
import { retryUntil } from '../../runtime/async/retry-until.js';
import type { Engine } from '../../engine/index.js';
import type { ServerProbe } from '../../zookeeper/index.js';
import { speaksTls } from '../model/security.js';
import { hasCrashedLately } from './problems/container-problems.js';
import { gatherEvidence, mayBeAtLimit } from './checks/evidence.js';
import { explainTrouble } from './checks/examine.js';
import { isServing } from '../observe/servers/probe-member.js';
import { isHostGone, lostHosts } from '../topology/lost-hosts.js';
import type { MemberView } from './member-view.js';
import { proveMembers } from './checks/prove.js';
import { type EnsembleView, PROBE_TIMEOUT_MS, viewMembers } from './view.js';
import { addressOf, membersOf } from '../observe/addresses.js';
import { watchCrashes } from './crash-watch.js';
import { judge, type Demand, type MemberCause, type ReadinessResult } from './readiness.js';
import { observe, type ObservedEnsemble } from '../observe/observe.js';

/** By default, past crashes do not count. */
export interface AwaitOptions extends Demand {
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
  readonly ended: 'ready' | 'timeout' | 'hopeless' | 'gone';
}

/**
 * Check often at first, when the ensemble is likely to become ready soon. Each query adds a line to the servers' logs,
 * so check less often later.
 */
const intervalMs = (waitedMs: number): number => (waitedMs < 5000 ? 40 : 250);
/** A question over TLS costs a starting server 25 times as much. */
const TLS_INTERVAL_MS = 200;
/** How often to ask the engine whether the containers still run. */
const OBSERVE_EVERY_MS = 1000;
const QUICK_PROOFS = 5;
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
      .every((one) => Boolean(one.health.status?.mode) || mayBeAtLimit(observed, one));
    if (!mayBeReady) return said;
    const proven = await proveMembers(engine, said, probe);
    return demand.level === 'stable' ? gatherEvidence(engine, proven, hasCrashedLately) : proven;
  };
  const isLost = (seen: ObservedEnsemble): boolean => (untilStarted ? seen.record === undefined : isGone(seen, only));
  const serving = new Set<number>();
  const isCrashing = watchCrashes(first);
  let observed = first;
  let failedProofs = 0;
  let unanswered: EnsembleView | undefined;
  let lookedAt = performance.now();
  const look = async (): Promise<AwaitResult | undefined> => {
    const isDue = performance.now() - lookedAt > OBSERVE_EVERY_MS || isLost(observed);
    // A proof that keeps failing is repeated only once a second, because it writes.
    if (!isDue && failedProofs > QUICK_PROOFS) return undefined;
    if (!isDue && !(await allServe(engine, observed, serving, options))) return undefined;
    // The engine's last answer may be older than the start of members that serve now.
    if (isDue || untilStarted) {
      observed = await observe(engine, first.name, { details: true });
      lookedAt = performance.now();
    }
    const ensemble = await view(observed);
    const readiness = judge(ensemble.members, demand);
    if (readiness.ready) return { ensemble, readiness, ended: 'ready' };
    if (isLost(observed)) return { ensemble, readiness, ended: 'gone' };
    serving.clear();
    unanswered = ensemble.members.some(({ roundTrip }) => roundTrip?.outcome === 'silent') ? ensemble : undefined;
    failedProofs = ensemble.members.some(({ roundTrip }) => roundTrip) ? failedProofs + 1 : 0;
    const isUntried = ({ member }: MemberCause): boolean =>
      readiness.verdicts.some(({ id, serves, inSync }) => id === member && serves && inSync === null);
    options.onWait?.({ ...readiness, causes: readiness.causes.filter((cause) => !isUntried(cause)) });
    // Data does not become the same by waiting.
    if (!untilStarted && judge(ensemble.members, { level: 'in-sync', only }).ready)
      return { ensemble, readiness, ended: 'hopeless' };
    // `isCrashing` must see all members each time, because it compares restart counts.
    const hopeless = [
      ...ensemble.members.filter(isCrashing),
      ...ensemble.members.filter(({ id }) => isHostGone(ensemble.observed, id)),
      ...(untilStarted
        ? []
        : ensemble.members.filter((one) => hasEnded(one) || one.health.silence === 'certificate-expired')),
    ];
    return hopeless.some(isMeant) ? { ensemble, readiness, ended: 'hopeless' } : undefined;
  };
  const result = await retryUntil(look, {
    timeoutMs,
    intervalMs: speaksTls(first.record) ? TLS_INTERVAL_MS : intervalMs,
    signal,
  });
  if (result?.ended === 'ready') return result;
  const now = await observe(engine, first.name, { details: true });
  // Writes that have just had no answer would take their whole time again.
  const last = unanswered ?? (await proveMembers(engine, await viewMembers(engine, now, probe), probe));
  const ensemble = await explainTrouble(engine, last);
  const readiness = judge(ensemble.members, demand);
  // The members may have become ready just before this last check.
  return { ensemble, readiness, ended: readiness.ready ? 'ready' : (result?.ended ?? 'timeout') };
}

/** Queries the members that did not serve before, and remembers those that do now. */
async function allServe(
  engine: Engine,
  observed: ObservedEnsemble,
  serving: Set<number>,
  { probe: ask, signal, only }: AwaitOptions,
): Promise<boolean> {
  // A slower member is left to the full check, which is due by then.
  const probe = { probe: ask, timeoutMs: OBSERVE_EVERY_MS, signal };
  const waited = membersOf(observed).filter(({ id }) => !serving.has(id) && (!only || only.includes(id)));
  await Promise.all(
    waited.map(async (member) => {
      if (await isServing(await addressOf(engine, observed, member), probe)) serving.add(member.id);
    }),
  );
  return waited.every(({ id }) => serving.has(id));
}

/** Whether containers are being removed by someone else. Waiting longer would not help. */
function isGone(observed: ObservedEnsemble, only: readonly number[] | undefined): boolean {
  const wanted = only ?? membersOf(observed).map(({ id }) => id);
  const away = lostHosts(observed).map(({ member }) => member.id);
  const isThere = (id: number): boolean =>
    away.includes(id) || (observed.members.get(id)?.container.state ?? 'removing') !== 'removing';
  return wanted.length === 0 || !wanted.every(isThere);
}

const hasEnded = ({ observed }: MemberView): boolean =>
  observed?.container.state === 'exited' || observed?.container.state === 'dead';
