/**
 * The agent keeps the registrations of an engine's containers up to date. The engine and ZooKeeper (session, lead,
 * records) can each fail and recover independently; a change on either side reconciles the records of the affected
 * containers.
 */
import type { ContainerDetails, Engine, EngineIdentity } from '../../engine/index.js';
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { retryUntilAborted } from '../../runtime/async/retry-during-outage.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { holdNode } from '../../znodes/index.js';
import { formatServer, type Watch, type ZooKeeperSession } from '../../zookeeper/index.js';
import { watchMarks, type Marks } from '../records/marks.js';
import { writeAgentCluster } from './agent-cluster.js';
import { ContainerObserver, STOP_GRACE_MS } from './container-observer.js';
import { followEngine } from './follow-engine.js';
import { readAgentRecords, RecordReconciler, type RecordChange } from './record-reconciler.js';
import { agentLeasePath, acquireLease } from './leader-lease.js';
import { desiredRecords, type RegistrationRules, type DesiredRecords } from '../records/desired-records.js';

/** Delay before failed ZooKeeper requests are retried. */
const RETRY_DELAY_MS = 1000;

export interface AgentRules extends RegistrationRules {
  readonly resyncMs: number;
  /** `keep`: the records stay until the session expires, so that another agent can take them over. */
  readonly onExit: 'deregister' | 'keep';
}

/** A log entry of the agent. */
export interface AgentLogEntry {
  readonly level: 'info' | 'warning';
  readonly event:
    | 'leading'
    | 'standing-by'
    | RecordChange['type']
    | 'problem'
    | 'connection'
    | 'session'
    | 'engine'
    | 'balancer'
    | 'stopped';
  readonly message: string;
  readonly service?: string;
  readonly id?: string;
  readonly container?: string;
  readonly path?: string;
}

export interface AgentContext {
  readonly engine: Engine;
  readonly open: () => Promise<ZooKeeperSession>;
  readonly signal: AbortSignal;
  readonly log: (entry: AgentLogEntry) => void;
  /** Called each time this agent becomes the leader, for other work that only one agent per engine may do. */
  readonly onLead?: (session: ZooKeeperSession) => void;
}

/**
 * Runs until the signal aborts, then removes or keeps the records as the rules say and resolves. Rejects if the engine
 * or ZooKeeper cannot be reached at the start; later it waits for either to return.
 */
export async function runAgent(rules: AgentRules, context: AgentContext): Promise<void> {
  const agent = new Agent(rules, context, await context.engine.identify());
  await agent.run();
}

class Agent {
  readonly #rules: AgentRules;
  readonly #context: AgentContext;
  readonly #identity: EngineIdentity;
  readonly #observer: ContainerObserver;
  readonly #firstListing: Promise<void>;
  #onFirstListing: () => void = () => undefined;
  /** Undefined while this agent is not the leader. */
  #reconciler: RecordReconciler | undefined;
  #session: ZooKeeperSession | undefined;
  #marks: Marks = new Set();
  /** Path of the node that represents this agent's lead. */
  #leadNode: string | undefined;
  /** Whether the records that earlier agents left behind have been removed. */
  #areLeftoversCleared = false;
  #fail: (error: unknown) => void = () => undefined;
  /** Problems already reported for each container, so that each is reported only once. */
  readonly #reported = new Map<string, ReadonlySet<string>>();
  /** Containers with a record that could not be written, for example because another instance has its path. */
  readonly #conflicting = new Set<string>();
  readonly #reconciling = new Set<string>();
  readonly #pending = new Set<string>();
  #retryTimer: NodeJS.Timeout | undefined;
  get #isRetryScheduled(): boolean {
    return this.#retryTimer !== undefined;
  }

  #isConnected = true;
  /** Whether it was reported that ZooKeeper does not answer. */
  #isOutageReported = false;

  constructor(rules: AgentRules, context: AgentContext, identity: EngineIdentity) {
    this.#rules = rules;
    this.#context = context;
    this.#identity = identity;
    this.#observer = new ContainerObserver(context.engine, {
      onChange: (id) => void this.#reconcile(id),
      stopGraceMs: STOP_GRACE_MS,
    });
    this.#firstListing = new Promise((resolve) => (this.#onFirstListing = resolve));
  }

  async run(): Promise<void> {
    const { engine, signal } = this.#context;
    const over = new AbortController();
    const following = followEngine(engine, this.#observer, {
      resyncMs: this.#rules.resyncMs,
      signal: AbortSignal.any([signal, over.signal]),
      onRefresh: () => {
        this.#onFirstListing();
        void this.#verify();
      },
      onAvailabilityChange: (problem) => this.#reportEngine(problem),
    });
    try {
      const failed = new Promise<never>((_, reject) => {
        this.#fail = reject;
        // Only a failure ends the race. When the signal aborts, `following` resolves, and the records still need
        // handling.
        following.catch(reject);
      });
      await Promise.race([this.#register(), failed]);
    } finally {
      over.abort();
      clearTimeout(this.#retryTimer);
    }
  }

  /** Leads with one session after another until the signal aborts. */
  async #register(): Promise<void> {
    const { signal, log } = this.#context;
    let session = await this.#context.open();
    for (;;) {
      try {
        await this.#lead(session);
      } catch (error) {
        if (signal.aborted) return this.#shutDown(session);
        if (!isSessionOver(error)) throw error;
        log({ level: 'warning', event: 'session', message: `${messageOf(error)}; opening a new session` });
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
    const { signal, log, open } = this.#context;
    const onOutage = (error: unknown, isFirst: boolean): void => {
      if (isFirst) log({ level: 'warning', event: 'connection', message: `${messageOf(error)}; trying again` });
    };
    return retryUntilAborted({ signal, isOutage: () => true, onOutage }, open);
  }

  /**
   * Waits for the lead, then registers the containers. Never resolves: rejects when the session ends or the lead is
   * lost.
   */
  async #lead(session: ZooKeeperSession): Promise<never> {
    const { signal, log } = this.#context;
    const { id: engineId, name } = this.#identity;
    const { path } = await acquireLease(session, agentLeasePath(engineId, this.#rules.root), signal, (leader) => {
      log({
        level: 'info',
        event: 'standing-by',
        message: `Another agent registers the containers of ${name}: ${leader}; standing by`,
      });
    });
    this.#leadNode = path;
    this.#areLeftoversCleared = false;
    this.#isConnected = true;
    await unlessAborted(
      writeAgentCluster(session, agentLeasePath(engineId, this.#rules.root), this.#rules.cluster),
      signal,
    );
    await unlessAborted(this.#firstListing, signal);
    const { marks, watch } = await unlessAborted(watchMarks(session, engineId), signal);
    this.#marks = marks;
    log({
      level: 'info',
      event: 'leading',
      message: `Registering the containers of ${name} below ${this.#rules.root}`,
    });
    const reconciler = new RecordReconciler(session, {
      mode: 'ephemeral',
      engineId,
      onChange: (change) => this.#reportChange(change),
    });
    this.#session = session;
    this.#reconciler = reconciler;
    this.#context.onLead?.(session);
    const held = Promise.race([
      holdNode(session, path, (isConnected) => this.#reportConnection(isConnected)),
      this.#followMarks(session, watch),
    ]);
    held.catch(() => undefined);
    await unlessAborted(this.#reconcileAll(), signal);
    void this.#verify();
    return unlessAborted(held, signal);
  }

  async #followMarks(session: ZooKeeperSession, first: Watch): Promise<never> {
    for (let watch = first; ; void this.#reconcileAll()) {
      while ((await watch.next()) !== 'fired');
      ({ marks: this.#marks, watch } = await watchMarks(session, this.#identity.id));
    }
  }

  /** Reconciles the records of a container. A request that arrives meanwhile is handled by another pass afterwards. */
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
    const { records, problems, notes } = this.#desiredRecords(container);
    const conflicts = await reconciler.reconcile(id, records);
    if (conflicts.length > 0) this.#conflicting.add(id);
    else this.#conflicting.delete(id);
    this.#reportProblems(id, container, [...problems, ...conflicts, ...notes]);
  }

  #desiredRecords(container: ContainerDetails | undefined): DesiredRecords {
    if (!container || !this.#observer.isUp(container.id)) return { records: [], problems: [], notes: [] };
    return desiredRecords(container, this.#rules, {
      identity: this.#identity,
      marks: this.#marks,
      find: (id) => this.#observer.find(id),
    });
  }

  /** Includes containers that are gone, because their records may still exist. */
  async #reconcileAll(): Promise<void> {
    const ids = new Set([...this.#observer.ids, ...(this.#reconciler?.containers ?? [])]);
    await Promise.all([...ids].map((id) => this.#reconcile(id)));
  }

  /** Checks that the held records still exist, and removes those that earlier agents of this engine left behind. */
  async #verify(): Promise<void> {
    const reconciler = this.#reconciler;
    const session = this.#session;
    if (!reconciler || !session) return;
    try {
      const lost = await reconciler.verify();
      const gone = [...reconciler.containers].filter((id) => !this.#observer.find(id));
      await Promise.all([...lost, ...gone, ...this.#conflicting].map((id) => this.#reconcile(id)));
      if (this.#areLeftoversCleared) return;
      await reconciler.clearLeftovers(await readAgentRecords(session, this.#rules.root, this.#identity.id));
      this.#areLeftoversCleared = true;
    } catch (error) {
      this.#scheduleRetry(error);
    }
  }

  /** Schedules a retry after a ZooKeeper request has failed. `#register` handles the end of a session. */
  #scheduleRetry(error: unknown): void {
    if (!(error instanceof ZkdError)) this.#fail(error);
    const { signal, log } = this.#context;
    if (this.#isRetryScheduled || signal.aborted) return;
    // A lost connection and an ended session are reported elsewhere.
    const isOver = hasReason(error, 'session-expired', 'closed');
    const isUnreported = this.#isConnected && !this.#isOutageReported && !isOver;
    if (isUnreported) log({ level: 'warning', event: 'connection', message: `${messageOf(error)}; trying again` });
    this.#isOutageReported ||= isUnreported;
    this.#retryTimer = setTimeout(() => void this.#retry(), RETRY_DELAY_MS);
  }

  async #retry(): Promise<void> {
    this.#retryTimer = undefined;
    await this.#verify();
    await this.#reconcileAll();
    if (!this.#reconciler || this.#isRetryScheduled || !this.#isOutageReported) return;
    this.#isOutageReported = false;
    this.#context.log({ level: 'info', event: 'connection', message: 'ZooKeeper answers again' });
  }

  /** Removes or keeps the records at the end, as the rules say. */
  async #shutDown(session: ZooKeeperSession): Promise<void> {
    const count = this.#reconciler?.size ?? 0;
    this.#reconciler = undefined;
    const isKept = this.#rules.onExit === 'keep';
    // Deletes the lead node, so that the next agent can lead before this session expires.
    if (isKept && this.#leadNode !== undefined) await session.delete(this.#leadNode).catch(() => undefined);
    else await session.close();
    const what = isKept ? `kept for at most ${Math.round(session.timeoutMs / 1000)} s` : 'removed';
    this.#context.log({ level: 'info', event: 'stopped', message: `Stopped; records ${what}: ${count}` });
  }

  #reportChange(change: RecordChange): void {
    const { type, path, service, id, container, address, port } = change;
    const where = type === 'deregistered' ? '' : ` at ${formatServer({ host: address, port })}`;
    this.#context.log({
      level: 'info',
      event: type,
      message: `${service}/${id}: ${container}${where}`,
      service,
      id,
      container,
      path,
    });
    if (type === 'deregistered') for (const other of this.#conflicting) void this.#reconcile(other);
  }

  #reportProblems(id: string, container: ContainerDetails | undefined, problems: readonly string[]): void {
    const reported = this.#reported.get(id);
    if (container) this.#reported.set(id, new Set(problems));
    else this.#reported.delete(id);
    for (const problem of problems) {
      if (!container || reported?.has(problem)) continue;
      this.#context.log({
        level: 'warning',
        event: 'problem',
        message: `${container.name}: ${problem}`,
        container: container.name,
      });
    }
  }

  #reportConnection(isConnected: boolean): void {
    this.#isConnected = isConnected;
    const message = isConnected
      ? 'Connected again'
      : 'The connection to ZooKeeper is lost; the records are removed unless it returns in time';
    this.#context.log({ level: isConnected ? 'info' : 'warning', event: 'connection', message });
    if (isConnected) void this.#retry();
  }

  #reportEngine(problem: string | undefined): void {
    const message =
      problem === undefined
        ? 'The engine answers again'
        : `${problem}; the records stay as they are until it answers again`;
    this.#context.log({ level: problem === undefined ? 'info' : 'warning', event: 'engine', message });
  }
}

const isSessionOver = (error: unknown): boolean =>
  hasReason(error, 'session-expired', 'connection-lost', 'timeout', 'closed', 'no-node');
