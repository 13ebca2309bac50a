/**
 * Keeps all balancers of an engine in sync with a registry. Reconciles after a change in the registry, after an engine
 * event, and every thirty seconds. A failing or slow balancer does not affect the others. If the engine or the ensemble
 * is unavailable, it waits and retries.
 */
import { guardChanges, type Engine } from '../../engine/index.js';
import { hasReason, messageOf } from '../../errors.js';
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
import { LABEL, ROLE } from './model/names.js';
import { describeRegistry } from './model/settings.js';
import {
  decideContest,
  describeSkip,
  readStanding,
  type BalancerSkip,
  type FollowedZooKeeper,
  type Standing,
} from './followers.js';
import { findBalancers, type Balancer } from './observe.js';
import { selectBalanced, serverKey } from './servers/servers.js';
import { syncBalancer, type SyncOutcome } from './sync.js';
import { RetryBackoff } from '../../runtime/async/backoff.js';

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

export interface ReconcileLog {
  /** Called when a balancer was changed, or when it keeps a different set of servers that are no longer registered. */
  readonly synced: (balancer: Balancer, synced: SyncOutcome) => void;
  /** Called once for each error message, until the balancer recovers. */
  readonly failed: (name: string, error: unknown) => void;
  /** Called once when a balancer that was updated before, or that may belong to the registry, is left alone. */
  readonly skipped: (warning: Suggestion) => void;
  /** Called when a balancer is in sync again after a failure or a skip. */
  readonly recovered: (name: string) => void;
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
}

/** The names under which failures are logged if they do not concern a single balancer. */
const ENGINE_SUBJECT = 'the engine';
const REGISTRY_SUBJECT = 'the registry';

class Reconciler {
  readonly #request: ReconcileRequest;
  readonly #roots = new Map<string, WatchedRoot>();
  readonly #lastErrors = new Map<string, string>();
  /** The latest decision about each balancer, by container id. Those of other registries have none. */
  readonly #decisions = new Map<string, 'updated' | 'skipped' | 'undecided'>();
  readonly #backoffs = new Map<string, RetryBackoff>();
  /** The names of the balancers whose HAProxy did not respond in their last pass. */
  readonly #unresponsive = new Set<string>();
  /** The servers that each balancer keeps although they are no longer registered, as last logged, by balancer name. */
  readonly #held = new Map<string, string>();
  readonly #observer: ContainerObserver;
  /** Maps current and former servers to the container ids in their records. */
  readonly #serverContainers = new Map<string, string>();
  /** Maps each address to the id of the container that was last registered with it. */
  readonly #addressOwners = new Map<string, string>();
  /** Ids of containers that exist or existed on this engine. */
  readonly #localContainers = new Set<string>();
  /** Container ids of balancers that are being reconciled. */
  readonly #reconciling = new Set<string>();
  /** Container ids of balancers that need another pass, because something changed during the current one. */
  readonly #pending = new Set<string>();
  /** When the next pass is due, by container id. */
  readonly #nextPassAtMs = new Map<string, number>();
  #lastPassAtMs = 0;
  readonly #loop = new ReconcileLoop();
  readonly #pauses: PauseDetector;

  constructor(request: ReconcileRequest) {
    this.#request = request;
    const onChange = (id: string): void => {
      this.#localContainers.add(id);
      // Changes of servers are normally reported by the registry. So an event of a container other than a balancer
      // matters in only two cases: the container has taken over a server's address, or it has stopped while a balancer
      // keeps servers that are no longer registered.
      const container = this.#observer.find(id);
      const isBalancer = container?.labels[LABEL.role] === ROLE;
      const hasTakenAddress = container?.networks.some(
        ({ address }) => (this.#addressOwners.get(address) ?? id) !== id,
      );
      if (isBalancer || hasTakenAddress || (this.#isHolding() && !this.#observer.isUp(id))) this.#loop.wake();
    };
    this.#observer = new ContainerObserver(request.engine, { onChange, stopGraceMs: STOP_GRACE_MS });
    this.#pauses = new PauseDetector(request.windowMs / 2, () => this.#discardViews());
  }

  async run(): Promise<void> {
    const { signal } = this.#request;
    const events = observeContainers(this.#request.engine, this.#observer, {
      signal,
      onRefresh: () => this.#pruneContainers(),
      onAvailabilityChange: () => this.#loop.wake(),
    });
    const nextPassAtMs = (): number => Math.min(this.#lastPassAtMs + RESYNC_MS, ...this.#nextPassAtMs.values());
    await this.#loop.run({ pass: () => this.#pass(), nextPassAtMs }, signal);
    this.#pauses.stop();
    for (const { controller } of this.#roots.values()) controller.abort();
    // Wait for changes that are still being applied in a container.
    await Promise.all([events, ...[...this.#roots.values()].map(({ done }) => done)]);
  }

  async #pass(): Promise<void> {
    const { engine, registry, isSelected = () => true, signal } = this.#request;
    this.#nextPassAtMs.clear();
    this.#lastPassAtMs = Date.now();
    try {
      const all = await findBalancers(engine);
      this.#reportRecovery(ENGINE_SUBJECT);
      const followed = await registry(this.#roots.size === 0);
      const standings = await this.#readStandings(all.filter(isSelected), followed);
      const selected = [...standings.keys()];
      this.#followRoots(new Set(selected.map(({ creation }) => creation.registry.root)));
      const activeNames = new Set([REGISTRY_SUBJECT, ...selected.map(({ name }) => name)]);
      for (const name of this.#lastErrors.keys()) if (!activeNames.has(name)) this.#lastErrors.delete(name);
      for (const name of this.#unresponsive) if (!activeNames.has(name)) this.#unresponsive.delete(name);
      // A balancer that starts again must not inherit the delay from before its stop.
      const running = selected.filter(({ container }) => container.state === 'running').map(({ name }) => name);
      for (const name of this.#backoffs.keys()) if (!running.includes(name)) this.#backoffs.delete(name);
      for (const [balancer, standing] of standings)
        this.#start(balancer, () => this.#check(balancer, standing, followed));
    } catch (error) {
      if (signal.aborted) return;
      this.#reportFailure(ENGINE_SUBJECT, error);
      this.#nextPassAtMs.set(ENGINE_SUBJECT, this.#nextRetryAtMs(ENGINE_SUBJECT));
    }
  }

  /** Returns the balancers that may follow the registry, and reports those that no longer do. */
  async #readStandings(balancers: readonly Balancer[], followed: FollowedZooKeeper): Promise<Map<Balancer, Standing>> {
    const { engine, log } = this.#request;
    const standings = new Map<Balancer, Standing>();
    // A check that is in flight must still find its last decision.
    const currentIds = new Set([...this.#reconciling, ...balancers.map(({ container }) => container.id)]);
    for (const id of this.#decisions.keys()) if (!currentIds.has(id)) this.#decisions.delete(id);
    for (const balancer of balancers) {
      const { name, container, creation } = balancer;
      const standing = await readStanding(engine, balancer, followed);
      if (standing !== 'other') {
        standings.set(balancer, standing);
      } else if (this.#decisions.get(container.id) === 'updated') {
        this.#decisions.set(container.id, 'skipped');
        log.skipped(
          `${name}: it is no longer updated, because it follows another registry: ${describeRegistry(creation.registry)}`,
        );
      }
    }
    return standings;
  }

  /** Returns why a balancer must not be updated now, and reports each change of that decision. */
  async #check(
    { name, container }: Balancer,
    standing: Standing,
    followed: FollowedZooKeeper,
  ): Promise<BalancerSkip | undefined> {
    const { engine, log } = this.#request;
    const skip = typeof standing === 'string' ? undefined : await decideContest(engine, standing, followed);
    const before = this.#decisions.get(container.id) ?? 'updated';
    const skipKind = skip?.isUndecided ? 'undecided' : 'skipped';
    const decision = skip ? skipKind : 'updated';
    this.#decisions.set(container.id, decision);
    if (decision === before) return skip;
    if (skip) log.skipped(describeSkip(name, skip));
    else log.recovered(name);
    return skip;
  }

  /**
   * Starts to reconcile one balancer, independently of the others. If it is already being reconciled, schedules another
   * pass for afterwards.
   */
  #start(balancer: Balancer, check: () => Promise<BalancerSkip | undefined>): void {
    const { id } = balancer.container;
    if (this.#reconciling.has(id)) {
      this.#pending.add(id);
      return;
    }
    this.#reconciling.add(id);
    void this.#reconcile(balancer, check).then((againAtMs) => {
      this.#reconciling.delete(id);
      const isPending = this.#pending.delete(id);
      this.#nextPassAtMs.set(id, isPending ? Date.now() : againAtMs);
      this.#loop.reschedule();
    });
  }

  /** Reconciles one balancer and returns when its next pass is due. */
  async #reconcile(balancer: Balancer, check: () => Promise<BalancerSkip | undefined>): Promise<number> {
    const { name, container, creation } = balancer;
    const { engine, windowMs, log, signal } = this.#request;
    const watched = this.#roots.get(creation.registry.root);
    const wasUnresponsive = this.#unresponsive.delete(name);
    try {
      // This may wait for another ZooKeeper, which must not delay the other balancers.
      const skip = await check();
      if (skip) return skip.isUndecided ? this.#nextRetryAtMs(name) : Infinity;
      const view = watched?.view;
      if (container.state === 'exited') await startAfterBoot(engine, container.id);
      // An event will trigger a pass when the container starts.
      if (!watched || !view || container.state !== 'running') return Infinity;
      const instances = findServiceInstances(view, creation.registry.root, creation.service);
      if (!instances)
        throw new Error(
          `no permission to read the instances of "${creation.service}", so the servers are left unchanged`,
        );
      const ended = this.#listStoppedServers();
      const synced = await syncBalancer(this.#bindToView(watched), {
        name,
        containerId: container.id,
        network: creation.network,
        service: creation.service,
        instances,
        windowMs,
        ended,
      });
      // The caller no longer expects log messages.
      if (signal.aborted) return Infinity;
      this.#reportRecovery(name);
      if (synced.how !== 'unchanged' || this.#isNewlyHeld(name, synced)) log.synced(balancer, synced);
      return synced.againAtMs ?? Infinity;
    } catch (error) {
      // The next view starts another pass.
      if (watched?.controller.signal.aborted) return Infinity;
      // A container that is just being stopped or replaced is not an error.
      const isStopping = hasReason(error, 'not-running', 'no-such-container');
      // HAProxy exits before the engine reports that, so only a second missing response is an error.
      if (hasReason(error, 'no-answer')) this.#unresponsive.add(name);
      const mayBeStopping = this.#unresponsive.has(name) && !wasUnresponsive;
      if (!signal.aborted && !isStopping && !mayBeStopping) this.#reportFailure(name, error);
      return this.#nextRetryAtMs(name);
    }
  }

  /** Returns an engine that makes changes only as long as the root's view has not been discarded. */
  #bindToView({ controller }: WatchedRoot): Engine {
    return guardChanges(this.#request.engine, () => {
      this.#pauses.check();
      controller.signal.throwIfAborted();
    });
  }

  /**
   * Reads the registry again after this process was suspended. Its sessions may have expired unnoticed, and another
   * process may have given the balancers newer servers.
   */
  #discardViews(): void {
    this.#followRoots(new Set());
    this.#loop.wake();
  }

  #nextRetryAtMs(name: string): number {
    const backoff = this.#backoffs.get(name) ?? new RetryBackoff();
    this.#backoffs.set(name, backoff);
    return Date.now() + backoff.nextDelayMs();
  }

  #isHolding(): boolean {
    return [...this.#held.values()].some((keys) => keys !== '');
  }

  #isNewlyHeld(name: string, { held }: SyncOutcome): boolean {
    const before = this.#held.get(name) ?? '';
    const current = [...held].sort().join(' ');
    this.#held.set(name, current);
    return current !== '' && current !== before;
  }

  #reportFailure(name: string, error: unknown): void {
    if (this.#lastErrors.get(name) === messageOf(error)) return;
    this.#lastErrors.set(name, messageOf(error));
    this.#request.log.failed(name, error);
  }

  #reportRecovery(name: string): void {
    this.#backoffs.delete(name);
    if (this.#lastErrors.delete(name)) this.#request.log.recovered(name);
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
      const watched: WatchedRoot = { controller, view: undefined, done: Promise.resolve() };
      watched.done = this.#followRoot(root, watched);
      this.#roots.set(root, watched);
    }
  }

  /**
   * Watches one registry root. Keeps the last view while the registry is unavailable, so that no server is removed
   * because of an outage.
   */
  async #followRoot(root: string, watched: WatchedRoot): Promise<void> {
    const { open, log } = this.#request;
    const signal = AbortSignal.any([this.#request.signal, watched.controller.signal]);
    const onOutage = (error: unknown): void => this.#reportFailure(REGISTRY_SUBJECT, error);
    await retryUntilAborted({ signal, isOutage: () => true, onOutage }, async (recovered) => {
      for await (const view of followRegistry({ root }, { open, signal, onConnection: log.connection })) {
        recovered();
        watched.view = view;
        for (const { record } of view.instances) {
          const { address, port, containerId } = record;
          if (address === null || port === null || containerId === null) continue;
          this.#serverContainers.set(serverKey({ address, port }), containerId);
          this.#addressOwners.set(address, containerId);
        }
        this.#reportRecovery(REGISTRY_SUBJECT);
        this.#loop.wake();
      }
    });
  }

  /** Returns the keys of the servers whose containers on this engine have exited or are being stopped. */
  #listStoppedServers(): ReadonlySet<string> {
    const hasEnded = (id: string): boolean => this.#localContainers.has(id) && !this.#observer.isUp(id);
    return new Set([...this.#serverContainers].flatMap(([key, id]) => (hasEnded(id) ? [key] : [])));
  }

  /** Drops containers that are neither registered nor known to the engine any more. */
  #pruneContainers(): void {
    const registered = new Set(
      [...this.#roots.values()].flatMap(({ view }) => view?.instances ?? []).map(({ record }) => record.containerId),
    );
    for (const [key, id] of this.#serverContainers)
      if (!registered.has(id) && !this.#observer.find(id)) this.#serverContainers.delete(key);
    for (const [address, id] of this.#addressOwners) if (!registered.has(id)) this.#addressOwners.delete(address);
    const referenced = new Set([...this.#serverContainers.values(), ...this.#observer.ids]);
    for (const id of this.#localContainers) if (!referenced.has(id)) this.#localContainers.delete(id);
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
