/**
 * The agent keeps the registrations of an engine's containers up to date. The engine and ZooKeeper (session, lease,
 * records) can each fail and recover independently. After a change on either side, the agent reconciles the records of
 * the affected containers.
 */
import type { ContainerDetails, Engine, EngineIdentity } from '../../../engine/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { retryUntilAborted } from '../../../runtime/async/retry-during-outage.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import type { ProcessIdentity } from '../../../runtime/process/process-info.js';
import { holdNode } from '../../../znodes/index.js';
import { type Watch, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { findStateProblem } from '../records/container-state.js';
import type { Instance } from '../records/read-registry.js';
import { watchMarks, type Marks } from '../records/marks.js';
import type { RegistryIdentity } from '../ownership/identity.js';
import { AgentLog, type AgentLogEntry } from './agent-log.js';
import { ContainerObserver, STOP_GRACE_MS } from './container-observer.js';
import { followEngine } from './follow-engine.js';
import { readAgentRecords, RecordReconciler, type RecordChange } from './record-reconciler.js';
import {
  acquireAutomaticLease,
  isAutomaticHolder,
  LEASE_VERSION,
  readRulesToRepeat,
  rejectOnSuccessor,
  type DetachedProcess,
} from './automatic-lease.js';
import { agentLeasePath, acquireLease, type LeaderLease } from './leader-lease.js';
import { describeOtherFilter, findAgent, leaseDetailsOf } from './running-agent.js';
import { createStoredRules, writeStoredRules, type StoredRules } from './stored-rules.js';
import { desiredRecords, type RegistrationRules, type DesiredRecords } from '../records/desired-records.js';
import { ignoreError, markHandled } from '../../../runtime/ignore-error.js';
import { RetryBackoff } from '../../../runtime/async/backoff.js';

export interface AgentRules extends RegistrationRules {
  readonly resyncMs: number;
  /**
   * What happens to the records on exit. With `keep` they stay until the session expires, for another agent to adopt.
   */
  readonly onExit: 'deregister' | 'keep';
}

export interface AgentContext {
  readonly engine: Engine;
  readonly open: () => Promise<ZooKeeperSession>;
  /** Returns the ZooKeeper of the latest session, whose servers may have been replaced. It overrides the rules. */
  readonly identify?: () => Promise<RegistryIdentity>;
  readonly signal: AbortSignal;
  readonly log: (entry: AgentLogEntry) => void;
  /** Called each time this agent becomes the leader, for other work that only one agent per engine may do. */
  readonly onLead?: (session: ZooKeeperSession) => void;
  /**
   * Called each time this agent stands by, or has made its first pass as the leader. If this is set, a failure before
   * the first call ends the agent, because somebody is waiting for the outcome.
   */
  readonly onReady?: (status: 'leading' | 'standing-by') => void;
  /**
   * Present if a command has started this agent by itself. It then stores no rules, selects its containers by the
   * stored ones if there are any, and gives way to any other agent.
   */
  readonly automatic?: Pick<ProcessIdentity, 'startedAt'>;
  /** Present if the user has detached this agent. Other commands then see from its lease whether it was killed. */
  readonly detached?: DetachedProcess;
  /** Called if the agent exits with an open session, which keeps its records. */
  readonly onKeep?: () => void;
}

/**
 * Runs the agent until the signal aborts, and then removes or keeps the records according to `onExit`. Rejects if the
 * engine or ZooKeeper is unreachable at the start. During later outages it waits. An automatic agent also returns when
 * another agent replaces it.
 */
export async function runAgent(rules: AgentRules, context: AgentContext): Promise<void> {
  const agent = new Agent(rules, context, await context.engine.identify());
  await agent.run();
}

class Agent {
  readonly #givenRules: AgentRules;
  #registry: RegistryIdentity | undefined;
  /** The rules of the user's last agent, if this is an automatic one. */
  #repeated: StoredRules | undefined;
  readonly #context: AgentContext;
  #identity: EngineIdentity;
  readonly #log: AgentLog;
  readonly #observer: ContainerObserver;
  readonly #firstListing: PromiseWithResolvers<void> = Promise.withResolvers();
  /** The reconciler of the current session; undefined while this agent is not the leader. */
  #reconciler: RecordReconciler | undefined;
  #session: ZooKeeperSession | undefined;
  /** The newest session, in which this agent may only be standing by. */
  #latestSession: ZooKeeperSession | undefined;
  #marks: Marks = new Set();
  /** The path of the znode that represents this agent's lease. */
  #leaseNode: string | undefined;
  /** Whether the records that earlier agents left behind have been removed. */
  #areLeftoversCleared = false;
  #fail: (error: unknown) => void = () => undefined;
  /** Containers with a record that could not be written, for example because another instance has its path. */
  readonly #conflicting = new Set<string>();
  /** The records that the user's `--once` has written, which must outlive an automatic agent. */
  readonly #persistentPaths = new Set<string>();
  readonly #reconciling = new Set<string>();
  readonly #pending = new Set<string>();
  readonly #backoff = new RetryBackoff();
  #hasEnded = false;
  #isStartAwaited: boolean;
  #retryTimer: NodeJS.Timeout | undefined;
  get #isRetryScheduled(): boolean {
    return this.#retryTimer !== undefined;
  }

  #isConnected = true;
  /** Whether the log has reported that ZooKeeper is not responding. */
  #isOutageReported = false;

  constructor(rules: AgentRules, context: AgentContext, identity: EngineIdentity) {
    this.#givenRules = rules;
    this.#context = context;
    this.#identity = identity;
    this.#isStartAwaited = context.onReady !== undefined;
    this.#log = new AgentLog(context.log);
    this.#observer = new ContainerObserver(context.engine, {
      onChange: (id) => void this.#reconcile(id),
      stopGraceMs: STOP_GRACE_MS,
    });
  }

  get #rules(): AgentRules {
    const rules = { ...this.#givenRules, ...this.#registry };
    const { filter, flags } = this.#repeated ?? {};
    if (flags) return { ...rules, filter, isExplicit: flags.isExplicit };
    return { ...rules, isAutomatic: this.#context.automatic !== undefined };
  }

  async run(): Promise<void> {
    const { engine, signal } = this.#context;
    const controller = new AbortController();
    const following = followEngine(engine, this.#observer, {
      resyncMs: this.#rules.resyncMs,
      signal: AbortSignal.any([signal, controller.signal]),
      onRefresh: () => {
        this.#firstListing.resolve();
        this.#updateIdentity().catch(ignoreError('The next listing checks the identity of the engine again'));
        void this.#verify();
      },
      onAvailabilityChange: (problem) => this.#log.reportEngine(problem),
    });
    try {
      const { promise: failed, reject } = Promise.withResolvers<never>();
      this.#fail = reject;
      // Only a failure of `following` ends the race. When the signal aborts, `following` resolves, but `#register`
      // still has to remove or keep the records.
      following.catch(reject);
      await Promise.race([this.#register(), failed]);
    } finally {
      this.#hasEnded = true;
      controller.abort();
      clearTimeout(this.#retryTimer);
    }
  }

  /** Runs as the leader with one session after another, until the signal aborts. */
  async #register(): Promise<void> {
    const { signal } = this.#context;
    let session = await this.#context.open();
    for (;;) {
      try {
        await this.#lead(session);
      } catch (error) {
        if (signal.aborted) return this.#shutDown(session, this.#rules.onExit === 'keep');
        if (hasReason(error, 'superseded')) return this.#giveWay(session, error);
        if (!isSessionFailure(error) || this.#isStartAwaited) throw error;
        this.#log.reportSessionEnd(error);
      }
      this.#reconciler = undefined;
      await session.close();
      const next = await this.#reopen();
      if (!next) return;
      session = next;
    }
  }

  /** Opens a new session and retries until it succeeds; returns undefined if the signal aborts first. */
  async #reopen(): Promise<ZooKeeperSession | undefined> {
    const { signal, open } = this.#context;
    const onOutage = (error: unknown, isFirst: boolean): void => {
      if (isFirst) this.#log.reportRetry(error);
    };
    return retryUntilAborted({ signal, isOutage: () => true, onOutage }, open);
  }

  /**
   * Waits for the lease, and then registers the containers. Never resolves; rejects when the session ends or the lease
   * is lost.
   */
  async #lead(session: ZooKeeperSession): Promise<never> {
    const { signal, automatic } = this.#context;
    this.#latestSession = session;
    this.#registry = await unlessAborted(Promise.resolve(this.#context.identify?.()), signal);
    const { id: engineId, name } = this.#identity;
    const leasePath = agentLeasePath(engineId, this.#rules.root);
    const lease = await this.#acquireLease(session, leasePath);
    const rules = this.#rules;
    this.#leaseNode = lease.path;
    this.#areLeftoversCleared = false;
    this.#isConnected = true;
    const warnings = automatic ? [] : await unlessAborted(writeStoredRules(session, leasePath, rules), signal);
    for (const warning of warnings) this.#log.reportFilterProblem(warning);
    await unlessAborted(this.#firstListing.promise, signal);
    const { marks, watch } = await unlessAborted(watchMarks(session, engineId), signal);
    this.#marks = marks;
    this.#log.reportLeading(name, rules.root, rules.filter);
    const reconciler = new RecordReconciler(session, {
      mode: 'ephemeral',
      engineId,
      persistentPaths: automatic && this.#persistentPaths,
      onChange: (change) => this.#onRecordChange(change),
    });
    this.#session = session;
    this.#reconciler = reconciler;
    this.#context.onLead?.(session);
    const held = Promise.race([
      holdNode(session, lease.path, (isConnected) => this.#onConnectionChange(isConnected)),
      this.#followMarks(session, watch),
      ...(automatic ? [rejectOnSuccessor(session, lease)] : []),
    ]);
    void markHandled(held);
    await unlessAborted(this.#reconcileAll(), signal);
    this.#reportReady('leading');
    void this.#verify();
    return unlessAborted(held, signal);
  }

  async #acquireLease(session: ZooKeeperSession, leasePath: string): Promise<LeaderLease> {
    const { signal, automatic, detached } = this.#context;
    if (automatic)
      this.#repeated = await unlessAborted(readRulesToRepeat(session, leasePath, this.#rules.cluster), signal);
    const details = leaseDetailsOf(this.#rules);
    if (automatic)
      return acquireAutomaticLease(session, leasePath, signal, { ...details, ...automatic }, this.#repeated);
    const onWait = (leader: string): Promise<void> => unlessAborted(this.#standBy(session, leader), signal);
    await unlessAborted(createStoredRules(session, leasePath, this.#rules), signal);
    const own = { ...details, ...(detached && { ...detached, version: LEASE_VERSION }) };
    return acquireLease(session, leasePath, signal, onWait, { details: own, isLeaving: isAutomaticHolder });
  }

  /** Reports the wait for another agent. If somebody awaits this agent's start, another filter is a conflict. */
  async #standBy(session: ZooKeeperSession, leader: string): Promise<void> {
    const { root, filter } = this.#rules;
    const difference = describeOtherFilter(await findAgent(session, this.#identity.id, root), filter);
    if (difference !== undefined && this.#isStartAwaited)
      throw new ZkdError('conflict', difference, {
        suggestions: ['Use the same filter, or stop that agent. If it was killed, wait until its session has expired'],
        details: { flags: ['--filter'] },
      });
    this.#log.reportStandby(this.#identity.name, leader);
    if (difference !== undefined)
      this.#log.reportFilterProblem(`${difference}. The filter of this agent is not in effect while it stands by`);
    this.#reportReady('standing-by');
  }

  #reportReady(status: 'leading' | 'standing-by'): void {
    const hasStartFailed = this.#isStartAwaited && this.#isRetryScheduled;
    if (hasStartFailed) return;
    this.#isStartAwaited = false;
    this.#context.onReady?.(status);
  }

  /** Reconciles all containers whenever the marker znodes change, for example because a container is drained. */
  async #followMarks(session: ZooKeeperSession, firstWatch: Watch): Promise<never> {
    let watch = firstWatch;
    for (;;) {
      if ((await watch.next()) !== 'fired') continue;
      const latest = await watchMarks(session, this.#identity.id);
      this.#marks = latest.marks;
      watch = latest.watch;
      void this.#reconcileAll();
    }
  }

  /** Reconciles the records of a container. If this is called again meanwhile, another pass runs afterwards. */
  async #reconcile(id: string): Promise<void> {
    this.#pending.add(id);
    if (this.#reconciling.has(id)) return;
    this.#reconciling.add(id);
    try {
      while (this.#reconciler && this.#pending.delete(id)) await this.#reconcileOnce(this.#reconciler, id);
    } catch (error) {
      this.#scheduleRetry(error);
    } finally {
      this.#reconciling.delete(id);
    }
  }

  async #reconcileOnce(reconciler: RecordReconciler, id: string): Promise<void> {
    const container = this.#observer.find(id);
    const { records, problems, notes, skipNote } = this.#desiredRecords(container);
    const conflicts = await reconciler.reconcile(id, records);
    if (conflicts.length > 0) this.#conflicting.add(id);
    else this.#conflicting.delete(id);
    this.#log.reportProblems(id, container?.name, [...problems, ...conflicts], notes);
    if (container && skipNote !== undefined) this.#log.reportSkip(id, container.name, skipNote);
  }

  #desiredRecords(container: ContainerDetails | undefined): DesiredRecords {
    if (!container || !this.#observer.isUp(container.id))
      return { records: [], omissions: [], problems: [], notes: [] };
    return desiredRecords(container, this.#rules, {
      identity: this.#identity,
      marks: this.#marks,
      find: (id) => this.#observer.find(id),
      list: () => this.#observer.list(),
    });
  }

  /** Reconciles all containers, including removed ones, because their records may still exist. */
  async #reconcileAll(): Promise<void> {
    const ids = new Set([...this.#observer.ids, ...(this.#reconciler?.containers ?? [])]);
    await Promise.all([...ids].map((id) => this.#reconcile(id)));
  }

  /**
   * Checks that this agent's records still exist, and removes records that earlier agents of this engine left behind.
   */
  async #verify(): Promise<void> {
    const reconciler = this.#reconciler;
    const session = this.#session;
    if (!reconciler || !session) return;
    try {
      await this.#updateRegistry();
      const lost = await reconciler.verify();
      const gone = [...reconciler.containers].filter((id) => !this.#observer.find(id));
      await Promise.all([...lost, ...gone, ...this.#conflicting].map((id) => this.#reconcile(id)));
      if (this.#areLeftoversCleared) return;
      const records = await readAgentRecords(session, this.#rules.root, this.#identity.id);
      await reconciler.clearLeftovers(records.filter((record) => this.#mayClear(record)));
      this.#areLeftoversCleared = true;
    } catch (error) {
      this.#scheduleRetry(error);
    }
  }

  /** An automatic agent removes a record of the user's `--once` only if its container is out of service. */
  #mayClear({ stat, record }: Instance): boolean {
    if (!this.#context.automatic || stat.ephemeralOwner !== null) return true;
    const container = this.#observer.find(record.containerId ?? '');
    return !container || findStateProblem(container) !== undefined;
  }

  /** Ends the session if the engine was replaced, because the lease and the records name the engine. */
  async #updateIdentity(): Promise<void> {
    const identity = await this.#context.engine.identify();
    if (identity.id === this.#identity.id || this.#hasEnded) return;
    this.#identity = identity;
    this.#log.reportReplacedEngine(identity.id);
    await this.#latestSession?.close();
  }

  /** Catches up on the identity of ZooKeeper, if the engine was unavailable at the start of the session. */
  async #updateRegistry(): Promise<void> {
    const registry = await this.#context.identify?.();
    if (registry === this.#registry) return;
    this.#registry = registry;
    await this.#reconcileAll();
  }

  /** Schedules a retry after a ZooKeeper request has failed. `#register` handles the end of a session. */
  #scheduleRetry(error: unknown): void {
    if (!(error instanceof ZkdError) || this.#isStartAwaited) this.#fail(error);
    const { signal } = this.#context;
    if (this.#isRetryScheduled || this.#hasEnded || signal.aborted) return;
    // A lost connection and an ended session are reported elsewhere.
    const hasSessionEnded = hasReason(error, 'session-expired', 'closed');
    if (this.#isConnected && !this.#isOutageReported && !hasSessionEnded) {
      this.#log.reportRetry(error);
      this.#isOutageReported = true;
    }
    this.#retryTimer = setTimeout(() => void this.#retry(), this.#backoff.nextDelayMs());
  }

  async #retry(): Promise<void> {
    clearTimeout(this.#retryTimer);
    this.#retryTimer = undefined;
    await this.#verify();
    await this.#reconcileAll();
    if (!this.#isRetryScheduled) this.#backoff.reset();
    if (!this.#reconciler || this.#isRetryScheduled || !this.#isOutageReported) return;
    this.#isOutageReported = false;
    this.#log.reportRecovery();
  }

  /** Leaves the records, if it has written any, for the other agent to adopt. */
  #giveWay(session: ZooKeeperSession, cause: unknown): Promise<void> {
    this.#log.reportGivingWay(cause);
    return this.#shutDown(session, this.#reconciler !== undefined);
  }

  async #shutDown(session: ZooKeeperSession, keepsRecords: boolean): Promise<void> {
    const count = this.#reconciler?.size ?? 0;
    this.#reconciler = undefined;
    if (keepsRecords && this.#leaseNode !== undefined) {
      this.#context.onKeep?.();
      // Release the lease, so that the next agent can become the leader before this session expires.
      await session.delete(this.#leaseNode).catch(ignoreError('The lease also ends with the session'));
    } else {
      await session.close();
    }
    if (session.hasFailedToRelease) this.#log.reportUnconfirmedStop(count);
    else this.#log.reportStop(count, keepsRecords ? session.timeoutMs : undefined);
  }

  #onRecordChange(change: RecordChange): void {
    this.#log.reportChange(change, this.#observer.isStopping(change.container));
    if (change.type !== 'deregistered') return;
    // Another container may be waiting for the path that has just become free.
    for (const id of this.#conflicting) void this.#reconcile(id);
  }

  #onConnectionChange(isConnected: boolean): void {
    this.#isConnected = isConnected;
    this.#log.reportConnection(isConnected);
    if (isConnected) void this.#retry();
  }
}

const isSessionFailure = (error: unknown): boolean =>
  hasReason(error, 'session-expired', 'connection-lost', 'timeout', 'closed', 'no-node');
