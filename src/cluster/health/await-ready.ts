/** Waits until an ensemble or some of its members are ready, and reports the reasons for waiting. */
import { retryUntil } from '../../runtime/async/retry-until.js';
import type { Engine } from '../../engine/index.js';
import type { ServerProbe } from '../../zookeeper/index.js';
import { usesTls } from '../model/security.js';
import { hasCrashedRecently } from './problems/container-problems.js';
import { gatherEvidence, mayBeAtConnectionLimit } from './checks/evidence.js';
import { diagnoseMembers } from './checks/diagnose.js';
import {
  isServing,
  PROBE_TIMEOUT_MS,
  type ViewOptions,
  type ReadinessCriteria,
  type MemberCause,
  type ReadinessResult,
} from '../../servers/health/index.js';
import { isHostGone, findLostHosts } from '../topology/lost-hosts.js';
import type { MemberView } from './member-view.js';
import { verifyMembers } from './checks/verify.js';
import { type EnsembleView, viewMembers, viewMembersOnce } from './view.js';
import { addressOf, membersOf } from '../observe/addresses.js';
import { watchCrashes } from './crash-watch.js';
import { evaluateReadiness } from './readiness.js';
import { observe, type ObservedEnsemble } from '../observe/observe.js';
import type { DesiredMember } from '../model/members.js';

/** The options of a wait. Its default `level` is `same-data`, so past crashes do not count. */
export interface AwaitOptions extends ReadinessCriteria {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly probe: ServerProbe;
  /** Whether to keep waiting for stopped or missing members, because another process may start or recreate them. */
  readonly untilStarted?: boolean;
  /** Whether the command has changed nothing since its observation, so that the wait can start from the shared view. */
  readonly isUnchanged?: boolean;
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
 * Returns the pause between two polls. It is short at first, when the ensemble is likely to become ready soon, and
 * longer later, because each query adds a line to the servers' logs.
 */
const pollIntervalMs = (waitedMs: number): number => (waitedMs < 5000 ? 40 : 250);
/** The pause between polls over TLS, which cost a starting server 25 times as much CPU time as plain ones. */
const TLS_INTERVAL_MS = 200;
/** How often zkd queries the engine to see whether the containers are still running. */
const OBSERVE_INTERVAL_MS = 1000;
/**
 * The number of failed verifications after which zkd verifies only once a second, because each verification writes to
 * the ensemble.
 */
const MAX_QUICK_VERIFICATIONS = 5;

/**
 * Waits until the members are ready, a member is in a crash loop (and crashes once more during the wait), containers
 * have exited or disappeared, or the timeout expires. None of these outcomes throws an error. Servers need the CPU
 * while they start, so zkd queries as little as possible. Until all members serve requests, each poll sends only one
 * four-letter word to one member, and zkd rarely queries the engine.
 */
export async function awaitReady(engine: Engine, first: ObservedEnsemble, options: AwaitOptions): Promise<AwaitResult> {
  const poller = new ReadinessPoller(engine, first, options);
  const result = await retryUntil(() => poller.poll(), {
    timeoutMs: options.timeoutMs,
    intervalMs: usesTls(first.record) ? TLS_INTERVAL_MS : pollIntervalMs,
    signal: options.signal,
  });
  if (result?.outcome === 'ready') return result;
  return poller.diagnose(result?.outcome ?? 'timeout');
}

/** Keeps the state of one wait between its polls. */
class ReadinessPoller {
  readonly #engine: Engine;
  readonly #options: AwaitOptions;
  readonly #criteria: ReadinessCriteria;
  readonly #viewOptions: ViewOptions;
  readonly #keepsCrashing: (member: MemberView) => boolean;
  /** The members that have been seen serving requests since the last full check. */
  readonly #serving = new Set<number>();
  /** A member that did not serve requests in the last poll. */
  #awaited: DesiredMember | undefined;
  #observed: ObservedEnsemble;
  #observedAt = performance.now();
  #failedVerifications = 0;
  #mayUseSharedView: boolean;
  /** The result of the last full check, if one of its writes timed out. */
  #timedOutView: EnsembleView | undefined;

  constructor(engine: Engine, first: ObservedEnsemble, options: AwaitOptions) {
    this.#engine = engine;
    this.#options = options;
    this.#criteria = { level: options.level ?? 'same-data', only: options.only };
    this.#viewOptions = { probe: options.probe, timeoutMs: PROBE_TIMEOUT_MS, signal: options.signal };
    this.#keepsCrashing = watchCrashes(first);
    this.#observed = first;
    this.#mayUseSharedView = options.isUnchanged ?? false;
  }

  /** Checks the ensemble once. Returns undefined if the wait should continue. */
  async poll(): Promise<AwaitResult | undefined> {
    const shared = await this.#takeSharedView();
    if (shared && this.#mayBeReady(shared)) return this.#check(shared);
    const isDue = performance.now() - this.#observedAt > OBSERVE_INTERVAL_MS || this.#isGone();
    if (!isDue && this.#failedVerifications > MAX_QUICK_VERIFICATIONS) return undefined;
    if (!isDue && !(await this.#areAllServing())) return undefined;
    // The containers of members that now serve requests may have been started since zkd last queried the engine.
    if (isDue || this.#options.untilStarted) await this.#observeAgain();
    return this.#check(await this.#queryMembers());
  }

  async #check(queried: EnsembleView): Promise<AwaitResult | undefined> {
    const ensemble = await this.#verifyIfServing(queried);
    const readiness = evaluateReadiness(ensemble.members, this.#criteria);
    if (readiness.ready) return { ensemble, readiness, outcome: 'ready' };
    if (this.#isGone()) return { ensemble, readiness, outcome: 'gone' };
    this.#recordFailedCheck(ensemble);
    this.#options.onWait?.(withoutUnverifiedCauses(readiness));
    return this.#isHopeless(ensemble) ? { ensemble, readiness, outcome: 'hopeless' } : undefined;
  }

  /** Checks the ensemble a last time, and also reads the logs and files of the unhealthy members. */
  async diagnose(outcome: AwaitResult['outcome']): Promise<AwaitResult> {
    await this.#observeAgain();
    // Writes that have just timed out would only time out again.
    const view = this.#timedOutView ?? (await this.#verify(await this.#queryMembers()));
    const ensemble = await diagnoseMembers(this.#engine, view);
    const readiness = evaluateReadiness(ensemble.members, this.#criteria);
    // The members may have become ready just before this last check.
    return { ensemble, readiness, outcome: readiness.ready ? 'ready' : outcome };
  }

  /** Returns whether all selected members serve requests. Queries the others only once the awaited member does. */
  async #areAllServing(): Promise<boolean> {
    if (this.#awaited && !(await this.#serves(this.#awaited))) return false;
    const pending = membersOf(this.#observed).filter(
      (member) => this.#isSelected(member) && !this.#serving.has(member.id),
    );
    await Promise.all(pending.map((member) => this.#serves(member)));
    this.#awaited = pending.find(({ id }) => !this.#serving.has(id));
    return this.#awaited === undefined;
  }

  /** Queries a member, and remembers it if it serves requests. */
  async #serves(member: DesiredMember): Promise<boolean> {
    const { probe, signal } = this.#options;
    const address = await addressOf(this.#engine, this.#observed, member);
    // If a member takes longer than this to respond, the full check is due anyway.
    const serves = await isServing(address, { probe, timeoutMs: OBSERVE_INTERVAL_MS, signal });
    if (serves) this.#serving.add(member.id);
    return serves;
  }

  async #observeAgain(): Promise<void> {
    this.#observed = await observe(this.#engine, this.#observed.name, { details: true });
    this.#observedAt = performance.now();
    this.#awaited = undefined;
  }

  async #takeSharedView(): Promise<EnsembleView | undefined> {
    if (!this.#mayUseSharedView) return undefined;
    this.#mayUseSharedView = false;
    return viewMembersOnce(this.#engine, this.#observed, this.#viewOptions);
  }

  #queryMembers(): Promise<EnsembleView> {
    return viewMembers(this.#engine, this.#observed, this.#viewOptions);
  }

  #verify(view: EnsembleView): Promise<EnsembleView> {
    return verifyMembers(this.#engine, view, this.#viewOptions);
  }

  #mayBeReady({ members }: EnsembleView): boolean {
    return members
      .filter((member) => this.#isSelected(member))
      .every((member) => Boolean(member.health.status?.mode) || mayBeAtConnectionLimit(this.#observed, member));
  }

  /** Verifies the members only if they may all be ready. */
  async #verifyIfServing(queried: EnsembleView): Promise<EnsembleView> {
    if (!this.#mayBeReady(queried)) return queried;
    const verified = await this.#verify(queried);
    return this.#criteria.level === 'stable' ? gatherEvidence(this.#engine, verified, hasCrashedRecently) : verified;
  }

  #recordFailedCheck(view: EnsembleView): void {
    const roundTrips = view.members.flatMap(({ roundTrip }) => roundTrip ?? []);
    this.#serving.clear();
    this.#timedOutView = roundTrips.some(({ outcome }) => outcome === 'silent') ? view : undefined;
    this.#failedVerifications = roundTrips.length > 0 ? this.#failedVerifications + 1 : 0;
  }

  /** Returns whether waiting longer cannot make the ensemble ready. */
  #isHopeless({ members, observed }: EnsembleView): boolean {
    const { only, untilStarted } = this.#options;
    // If all members are in sync, the remaining problem is in their data, and waiting does not change that.
    if (!untilStarted && evaluateReadiness(members, { level: 'in-sync', only }).ready) return true;
    // `keepsCrashing` must be called for every member in every poll, because it tracks their restart counts.
    const crashing = members.filter(this.#keepsCrashing);
    const withoutHost = members.filter(({ id }) => isHostGone(observed, id));
    const needingRestart = untilStarted ? [] : members.filter(needsRestart);
    return [...crashing, ...withoutHost, ...needingRestart].some((member) => this.#isSelected(member));
  }

  #isGone(): boolean {
    const { only, untilStarted } = this.#options;
    return untilStarted ? this.#observed.record === undefined : isBeingRemoved(this.#observed, only);
  }

  #isSelected({ id }: { readonly id: number }): boolean {
    return this.#options.only?.includes(id) ?? true;
  }
}

/** Removes the causes of members that serve requests, and whose only problem is that zkd has not verified them yet. */
function withoutUnverifiedCauses(readiness: ReadinessResult): ReadinessResult {
  const isUnverified = ({ member }: MemberCause): boolean =>
    readiness.evaluations.some(({ id, serves, inSync }) => id === member && serves && inSync === null);
  return { ...readiness, causes: readiness.causes.filter((cause) => !isUnverified(cause)) };
}

/** Returns whether another process is removing the containers, in which case waiting longer would not help. */
function isBeingRemoved(observed: ObservedEnsemble, only: readonly number[] | undefined): boolean {
  const expectedIds = only ?? membersOf(observed).map(({ id }) => id);
  const onLostHosts = findLostHosts(observed).map(({ member }) => member.id);
  const exists = (id: number): boolean =>
    onLostHosts.includes(id) || (observed.members.get(id)?.container.state ?? 'removing') !== 'removing';
  return expectedIds.length === 0 || !expectedIds.every(exists);
}

const needsRestart = (member: MemberView): boolean =>
  hasExited(member) || member.health.probeFailure === 'certificate-expired';

const hasExited = ({ observed }: MemberView): boolean =>
  observed?.container.state === 'exited' || observed?.container.state === 'dead';
