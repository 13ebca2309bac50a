/**
 * Keeps all balancers of an engine in sync with a registry. Reconciles after a change in the registry, after an engine
 * event, and every thirty seconds. A failing or slow balancer does not affect the others. If the engine or the ensemble
 * is unavailable, it waits and retries.
 */
import { guardChanges, type Engine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import {
  ContainerObserver,
  followRegistry,
  joinContainers,
  observeContainers,
  servicePath,
  STOP_GRACE_MS,
  type AddressedRegistration,
  type RegistryView,
} from '../registry/index.js';
import { retryUntilAborted } from '../../runtime/async/retry-during-outage.js';
import { ReconcileLoop, RESYNC_MS } from '../../runtime/async/reconcile-loop.js';
import { PauseDetector } from '../../runtime/process/pause-detector.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { BalancerStates, FailureHistory, type FailureLog } from './balancer-states.js';
import { LABEL, ROLE } from './model/names.js';
import { describeRegistry } from './model/settings.js';
import {
  checkClaim,
  describeSkip,
  readOwnership,
  type BalancerOwnership,
  type BalancerSkip,
  type FollowedZooKeeper,
} from './followers.js';
import { findBalancers, type Balancer } from './observe.js';
import { ServerOwners } from './server-owners.js';
import { selectBalanced } from './servers/servers.js';
import { syncBalancer, type SyncOutcome } from './sync.js';

export interface ReconcileRequest {
  readonly engine: Engine;
  /** Opens a session; called again after the session is lost. */
  readonly open: () => Promise<ZooKeeperSession>;
  /**
   * Returns the registry's current identity. Balancers that follow another registry are not changed. With `isIdle`, the
   * reconciliation has no session that would notice a change.
   */
  readonly registry: (isIdle: boolean) => Promise<FollowedZooKeeper>;
  /** The ZooKeeper session timeout. Servers that disappear within this time may have a common cause. */
  readonly windowMs: number;
  /** Selects the balancers to reconcile; all if absent. */
  readonly isSelected?: (balancer: Balancer) => boolean;
  readonly signal: AbortSignal;
  readonly log: ReconcileLog;
}

export interface ReconcileLog extends FailureLog {
  /** Called when a balancer was changed, or when it keeps a different set of servers that are no longer registered. */
  readonly synced: (balancer: Balancer, synced: SyncOutcome) => void;
  /** Called once when a balancer that was updated before, or that may belong to the registry, is left alone. */
  readonly skipped: (warning: Suggestion) => void;
  /** Called when the connection to the registry is lost or restored. */
  readonly connection: (isConnected: boolean) => void;
}

/** Reconciles the balancers until the signal aborts, and then resolves. Never rejects. */
export async function reconcileBalancers(request: ReconcileRequest): Promise<void> {
  await new Reconciler(request).run();
}

/** A registry root that is being watched, and its last known content. */
interface WatchedRoot {
  readonly controller: AbortController;
  done: Promise<void>;
  view: RegistryView | undefined;
  /** Whether the connection was lost since the view was read, so that the view must not change any server. */
  isOutdated: boolean;
}

class Reconciler {
  readonly #request: ReconcileRequest;
  readonly #roots = new Map<string, WatchedRoot>();
  readonly #balancers: BalancerStates;
  readonly #engineFailures: FailureHistory;
  readonly #registryFailures: FailureHistory;
  readonly #observer: ContainerObserver;
  readonly #owners: ServerOwners;
  /** When the next pass is due, unless a balancer needs an earlier one. */
  #nextPassAtMs = 0;
  /** Whether the observer gets the engine's events. Without them, it may take a running container for stopped. */
  #isObserving = true;
  readonly #loop = new ReconcileLoop();
  readonly #pauses: PauseDetector;

  constructor(request: ReconcileRequest) {
    this.#request = request;
    this.#balancers = new BalancerStates(request.log);
    this.#engineFailures = new FailureHistory('the engine', request.log);
    this.#registryFailures = new FailureHistory('the registry', request.log);
    const onChange = (id: string): void => this.#onContainerChange(id);
    this.#observer = new ContainerObserver(request.engine, { onChange, stopGraceMs: STOP_GRACE_MS });
    this.#owners = new ServerOwners(this.#observer);
    this.#pauses = new PauseDetector(request.windowMs / 2, () => this.#discardViews());
  }

  async run(): Promise<void> {
    const { signal } = this.#request;
    const events = observeContainers(this.#request.engine, this.#observer, {
      signal,
      onRefresh: () => this.#owners.prune([...this.#roots.values()].flatMap(({ view }) => view ?? [])),
      onAvailabilityChange: (outage) => {
        this.#isObserving = outage === undefined;
        this.#loop.wake();
      },
    });
    const nextPassAtMs = (): number => Math.min(this.#nextPassAtMs, this.#balancers.nextPassAtMs);
    await this.#loop.run({ pass: () => this.#pass(), nextPassAtMs }, signal);
    this.#pauses.stop();
    for (const { controller } of this.#roots.values()) controller.abort();
    // Wait for changes that are still being applied in a container.
    await Promise.all([events, ...[...this.#roots.values()].map(({ done }) => done)]);
  }

  /**
   * Starts a pass if a container's change matters. Changes of servers are normally reported by the registry. So an
   * event of a container other than a balancer matters in only three cases: the container has taken over a server's
   * address, it has stopped while a balancer keeps servers that are no longer registered, or the registry is
   * unavailable.
   */
  #onContainerChange(id: string): void {
    this.#owners.addLocalContainer(id);
    const isBalancer = this.#observer.find(id)?.labels[LABEL.role] === ROLE;
    const mayEndHold = this.#balancers.isHoldingServers && !this.#observer.isUp(id);
    const isUnreported = this.#roots.values().some(({ isOutdated }) => isOutdated);
    if (isBalancer || this.#owners.hasTakenAddress(id) || mayEndHold || isUnreported) this.#loop.wake();
  }

  async #pass(): Promise<void> {
    const { engine, registry, isSelected = () => true, signal } = this.#request;
    this.#balancers.clearSchedule();
    this.#nextPassAtMs = Date.now() + RESYNC_MS;
    try {
      const all = await findBalancers(engine);
      this.#engineFailures.reportRecovery();
      const followed = await registry(this.#roots.size === 0);
      const ownerships = await this.#readOwnerships(all.filter(isSelected), followed);
      const selected = [...ownerships.keys()];
      this.#followRoots(new Set(selected.map(({ creation }) => creation.registry.root)));
      this.#balancers.pruneHistories(selected);
      for (const [balancer, ownership] of ownerships)
        this.#start(balancer, () => this.#check(balancer, ownership, followed));
    } catch (error) {
      if (signal.aborted) return;
      this.#engineFailures.reportFailure(error);
      this.#nextPassAtMs = Math.min(this.#nextPassAtMs, this.#engineFailures.nextRetryAtMs());
    }
  }

  /** Returns the balancers that may follow the registry, and reports those that no longer do. */
  async #readOwnerships(
    balancers: readonly Balancer[],
    followed: FollowedZooKeeper,
  ): Promise<Map<Balancer, BalancerOwnership>> {
    const { engine, log } = this.#request;
    const ownerships = new Map<Balancer, BalancerOwnership>();
    this.#balancers.pruneStates(balancers);
    for (const balancer of balancers) {
      const { name, creation } = balancer;
      const state = this.#balancers.stateOf(balancer);
      const ownership = await readOwnership(engine, balancer, followed);
      if (ownership !== 'other') {
        ownerships.set(balancer, ownership);
      } else if (state.decision === 'updated') {
        state.decision = 'skipped';
        log.skipped(
          `${name}: it is no longer updated, because it follows another registry: ${describeRegistry(creation.registry)}`,
        );
      }
    }
    return ownerships;
  }

  /** Returns why a balancer must not be updated now, and reports each change of that decision. */
  async #check(
    balancer: Balancer,
    ownership: BalancerOwnership,
    followed: FollowedZooKeeper,
  ): Promise<BalancerSkip | undefined> {
    const { engine, log } = this.#request;
    const skip = typeof ownership === 'string' ? undefined : await checkClaim(engine, ownership.claimant, followed);
    const state = this.#balancers.stateOf(balancer);
    const before = state.decision ?? 'updated';
    const skipKind = skip?.isUndecided ? 'undecided' : 'skipped';
    state.decision = skip ? skipKind : 'updated';
    if (state.decision === before) return skip;
    if (skip) log.skipped(describeSkip(balancer.name, skip));
    else log.recovered(balancer.name);
    return skip;
  }

  /**
   * Starts to reconcile one balancer, independently of the others. If it is already being reconciled, schedules another
   * pass for afterwards.
   */
  #start(balancer: Balancer, check: () => Promise<BalancerSkip | undefined>): void {
    const state = this.#balancers.stateOf(balancer);
    if (state.isReconciling) {
      state.isPending = true;
      return;
    }
    state.isReconciling = true;
    void this.#reconcile(balancer, check).then((againAtMs) => {
      state.nextPassAtMs = state.isPending ? Date.now() : againAtMs;
      state.isReconciling = false;
      state.isPending = false;
      this.#loop.reschedule();
    });
  }

  /** Reconciles one balancer and returns when its next pass is due. */
  async #reconcile(balancer: Balancer, check: () => Promise<BalancerSkip | undefined>): Promise<number> {
    const { name, container, creation } = balancer;
    const { engine, windowMs, signal } = this.#request;
    const watched = this.#roots.get(creation.registry.root);
    const wasUnresponsive = this.#balancers.historyOf(balancer).isUnresponsive;
    this.#balancers.historyOf(balancer).isUnresponsive = false;
    try {
      // This may wait for another ZooKeeper, which must not delay the other balancers.
      const skip = await check();
      if (skip) return skip.isUndecided ? this.#nextRetryAtMs(balancer) : Infinity;
      const view = watched?.view;
      if (container.state === 'exited') await startAfterBoot(engine, container.id);
      // An event will trigger a pass when the container starts.
      if (!watched || !view || container.state !== 'running') return Infinity;
      const instances = findServiceInstances(view, creation.registry.root, creation.service);
      if (!instances)
        throw new Error(
          `no permission to read the instances of "${creation.service}", so the servers are left unchanged`,
        );
      const ended = this.#isObserving ? this.#owners.listStoppedServers() : undefined;
      const synced = await syncBalancer(this.#bindToView(watched), {
        name,
        containerId: container.id,
        network: creation.network,
        service: creation.service,
        instances: watched.isOutdated ? undefined : instances,
        windowMs,
        ended,
      });
      // The caller no longer expects log messages.
      if (signal.aborted) return Infinity;
      this.#reportSync(balancer, synced);
      return synced.againAtMs ?? Infinity;
    } catch (error) {
      // The next view starts another pass.
      if (watched?.controller.signal.aborted) return Infinity;
      this.#reportFailure(balancer, error, wasUnresponsive);
      return this.#nextRetryAtMs(balancer);
    }
  }

  /** Logs a recovery, and a change of the balancer's servers or of those that it holds. */
  #reportSync(balancer: Balancer, synced: SyncOutcome): void {
    const { log } = this.#request;
    const history = this.#balancers.historyOf(balancer);
    history.failures.reportRecovery();
    if (synced.how !== 'unchanged') {
      log.synced(balancer, synced);
      return;
    }
    const heldServers = synced.held.toSorted().join(' ');
    const isNewlyHeld = heldServers !== '' && heldServers !== history.heldServers;
    history.heldServers = heldServers;
    if (isNewlyHeld) log.synced(balancer, synced);
  }

  #reportFailure(balancer: Balancer, error: unknown, wasUnresponsive: boolean): void {
    const history = this.#balancers.historyOf(balancer);
    // A container that is just being stopped or replaced is not an error.
    const isStopping = hasReason(error, 'not-running', 'no-such-container');
    // HAProxy exits before the engine reports that, so only a second missing response is an error.
    if (hasReason(error, 'no-answer')) history.isUnresponsive = true;
    const mayBeStopping = history.isUnresponsive && !wasUnresponsive;
    if (!this.#request.signal.aborted && !isStopping && !mayBeStopping) history.failures.reportFailure(error);
  }

  #nextRetryAtMs(balancer: Balancer): number {
    return this.#balancers.historyOf(balancer).failures.nextRetryAtMs();
  }

  /** Returns an engine that makes changes only as long as the root's view has not been discarded. */
  #bindToView({ controller }: WatchedRoot): Engine {
    return guardChanges(this.#request.engine, () => {
      this.#pauses.check();
      controller.signal.throwIfAborted();
    });
  }

  /**
   * Reads the registry again after this process was suspended or disconnected. Its sessions may have expired
   * unnoticed, and another process may have given the balancers newer servers.
   */
  #discardViews(): void {
    this.#followRoots(new Set());
    this.#loop.wake();
  }

  #followRoots(desired: ReadonlySet<string>): void {
    for (const [root, { controller }] of this.#roots) {
      if (desired.has(root)) continue;
      controller.abort();
      this.#roots.delete(root);
    }
    for (const root of desired) {
      if (this.#roots.has(root)) continue;
      const controller = new AbortController();
      const watched: WatchedRoot = { controller, view: undefined, isOutdated: false, done: Promise.resolve() };
      watched.done = this.#followRoot(root, watched);
      this.#roots.set(root, watched);
    }
  }

  /** Watches one registry root. While the registry is unavailable, its last view is marked as outdated. */
  async #followRoot(root: string, watched: WatchedRoot): Promise<void> {
    const { open, log } = this.#request;
    const signal = AbortSignal.any([this.#request.signal, watched.controller.signal]);
    const onOutage = (error: unknown): void => {
      watched.isOutdated = true;
      this.#registryFailures.reportFailure(error);
    };
    await retryUntilAborted({ signal, isOutage: () => true, onOutage }, async (recovered) => {
      let hasLostConnection = false;
      const onConnection = (isConnected: boolean): void => {
        log.connection(isConnected);
        // A watch catches up node by node, and does not report when it is complete.
        if (isConnected && hasLostConnection) this.#discardViews();
        if (isConnected) return;
        hasLostConnection = true;
        watched.isOutdated = true;
      };
      for await (const view of followRegistry({ root }, { open, signal, onConnection })) {
        recovered();
        watched.view = view;
        watched.isOutdated = hasLostConnection;
        this.#owners.addRecords(view);
        this.#registryFailures.reportRecovery();
        this.#loop.wake();
      }
    });
  }
}

/**
 * Starts a balancer that failed to start because its network was missing. After a power loss, the engine may start a
 * balancer before its overlay network exists, and does not try again.
 */
async function startAfterBoot(engine: Engine, id: string): Promise<void> {
  const found = await engine.findContainer(id);
  if (found?.restartPolicy !== 'no' && /network/i.test(found?.startError ?? '')) await engine.startContainer(id);
}

/**
 * Returns the instances of a service. Returns undefined if some instances cannot be read, because unreadable instances
 * must not be treated as removed.
 */
function findServiceInstances(
  { instances, denied }: RegistryView,
  root: string,
  service: string,
): AddressedRegistration[] | undefined {
  const path = servicePath(root, service);
  if (denied.some((deniedPath) => deniedPath === root || deniedPath === path || deniedPath.startsWith(`${path}/`)))
    return undefined;
  const serviceInstances = instances.filter((instance) => instance.service === service);
  return selectBalanced(joinContainers(serviceInstances, undefined));
}
