/**
 * Keeps delivered files up to date. The files are delivered again when a key, a service or the template's result has
 * changed. They are also delivered to containers that are new, restarted or replaced. If new content makes a container
 * unhealthy, the delivery pauses until the content changes. Other failures are retried with a back-off. Meanwhile, new
 * containers get the last good content.
 */
import type { Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import type { EngineView } from '../../registry/index.js';
import { ReconcileLoop, RESYNC_MS } from '../../../runtime/async/reconcile-loop.js';
import { WorkPool } from '../../../runtime/async/work-pool.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import type { SessionSource, ZooKeeperSession } from '../../../zookeeper/index.js';
import { hasSecrets } from '../store/secrets.js';
import { followSources, readSources } from '../templates/sources.js';
import type { Sources } from '../templates/template-data.js';
import { hasFile, type DeliveryOutcome, type DeliveryRequest } from './container-update.js';
import { renderContent, sourcesRequestOf } from './delivery-source.js';
import type { DeliveryTarget } from './delivery-targets.js';
import type { DeliverySpec } from './plan-delivery.js';
import { TargetTracker } from './target-tracker.js';
import { RetryBackoff } from '../../../runtime/async/backoff.js';
import { FailureReporter } from '../../../runtime/async/failure-reporter.js';
import { systemClock } from '../../../runtime/async/retry-until.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import { conditionOf } from './canary.js';
import { DeliveryLease, type Turn } from './delivery-lease.js';
import { Fallback } from './fallback.js';
import { GuardedDelivery } from './guarded-delivery.js';
import { describeRejection, type Rejection } from './rejections.js';
import { findStrandedTargets } from './stranded.js';

/** How often to look for an agent while instances are waiting for one. */
const AGENT_CHECK_INTERVAL_MS = 1000;

export interface ReconcileRequest extends DeliverySpec {
  /** How long the data must stay unchanged before a delivery starts. */
  readonly settleMs: number;
}

export interface ReconcileContext extends SessionSource {
  readonly engine: Engine;
  /** Called for each container that has received a file or could not receive it. */
  readonly onContainer: (outcome: DeliveryOutcome) => void;
  /** Called with a sentence about another process that is delivering the same file. */
  readonly onWait: (message: string) => void;
  readonly onWarning: DeliveryRequest['onWarning'];
  /** Called when nothing can be delivered, once for each reason until the problem is solved. */
  readonly onError: (error: unknown) => void;
}

/**
 * Keeps the files up to date until the signal aborts, and then waits for the running delivery. Rejects if the
 * configuration cannot be watched.
 */
export async function reconcileDeliveries(
  requests: readonly ReconcileRequest[],
  context: ReconcileContext,
): Promise<void> {
  const finished = new AbortController();
  const signal = AbortSignal.any([context.signal, finished.signal]);
  // One key can change several files, whose deliveries must not restart the same containers at once.
  const restarts = new WorkPool(1);
  const reconcilers = requests.map((request) => new Reconciler(request, { ...context, signal }, restarts));
  const following = reconcilers.flatMap((reconciler) => reconciler.follow());
  try {
    await Promise.race([...reconcilers.map((reconciler) => reconciler.run()), ...following]);
  } catch (error) {
    if (!context.signal.aborted) throw error;
  } finally {
    finished.abort();
    await Promise.allSettled([...following, ...reconcilers.map(({ delivering }) => delivering)]);
  }
}

class Reconciler {
  readonly #request: ReconcileRequest;
  readonly #context: ReconcileContext;
  readonly #tracker: TargetTracker;
  readonly #restarts: WorkPool;
  /** The latest delivery. */
  delivering: Promise<unknown> = Promise.resolve();
  #sources: Sources | undefined;
  /** Whether another process may have delivered content that is newer than the sources. */
  #mayBeBehind = false;
  #session: ZooKeeperSession | undefined;
  readonly #appliedVersions = new Map<string, string>();
  readonly #guard = new GuardedDelivery();
  readonly #lease: DeliveryLease;
  readonly #fallback = new Fallback();
  readonly #failures: FailureReporter;
  /** The last reported failure of each container, by name. */
  readonly #containerFailures = new Map<string, string>();
  readonly #backoff = new RetryBackoff();
  #targets: readonly DeliveryTarget[] = [];
  /** The version of the content in the last pass. */
  #version: string | undefined;
  /** When that version may be tried again. Events must not shorten the delay, because a failed restart causes some. */
  #pausedUntilMs = 0;
  #retryAtMs = Infinity;
  readonly #loop = new ReconcileLoop();

  constructor(request: ReconcileRequest, context: ReconcileContext, restarts: WorkPool) {
    this.#restarts = restarts;
    this.#request = request;
    this.#context = context;
    this.#lease = new DeliveryLease(request, context.engine);
    this.#failures = new FailureReporter(context.onError);
    this.#tracker = new TargetTracker(request, {
      ...context,
      sharedSession: () => this.#openSession(),
      onChange: () => this.#loop.wake(),
      scheduleRetry: () => this.#schedulePass(Date.now() + AGENT_CHECK_INTERVAL_MS),
    });
  }

  /** Starts following the sources and the targets. The returned promises settle only on a failure or an abort. */
  follow(): Promise<void>[] {
    return [this.#followSources(), this.#checkFiles(), ...this.#tracker.follow()];
  }

  run(): Promise<void> {
    const pass = async (): Promise<void> => {
      this.#retryAtMs = Infinity;
      if (!this.#sources || !this.#tracker.isReady) return;
      const sources = this.#sources;
      const runPass = (): Promise<void> => this.#runPass(sources);
      await (this.#request.after.kind === 'restart' ? this.#restarts.run(runPass) : runPass());
      if (this.#retryAtMs === Infinity) this.#backoff.reset();
    };
    return this.#loop.run({ pass, nextPassAtMs: () => this.#retryAtMs }, this.#context.signal);
  }

  #schedulePass(atMs: number): void {
    this.#retryAtMs = Math.min(this.#retryAtMs, atMs);
  }

  #scheduleRetry(): void {
    this.#schedulePass(Date.now() + this.#backoff.nextDelayMs());
  }

  async #runPass(sources: Sources): Promise<void> {
    try {
      const { engine, signal, onWait, onWarning } = this.#context;
      const session = await this.#openSession();
      const context = { session, engine: await engine.identify(), signal, onWait, onDelay: onWarning };
      // The sources may change during the wait for the lease.
      const problem = await this.#lease.run(context, (turn) => this.#deliverLatest(turn, this.#sources ?? sources));
      if (this.#lease.isUnreleased) this.#scheduleRetry();
      if (problem) this.#failures.report(problem);
      else this.#failures.reset();
    } catch (error) {
      if (this.#context.signal.aborted) throw error;
      this.#failures.report(error);
      this.#scheduleRetry();
    }
  }

  /** Renders and delivers the latest content. Returns a problem that a retry would not solve, if there is one. */
  async #deliverLatest(turn: Turn, sources: Sources): Promise<ZkdError | undefined> {
    const { signal, onWarning } = this.#context;
    const { engine, session } = turn;
    if (!turn.isConsecutive) this.#mayBeBehind = true;
    const [view, content, isSecret] = await Promise.all([
      this.#tracker.viewEngine(),
      renderContent(this.#request.source, sources, signal),
      hasSecrets(session, sources.configuration),
    ]);
    if (this.#mayBeBehind && content.version !== (await this.#readCurrentVersion(session))) {
      this.#scheduleRetry();
      return undefined;
    }
    this.#mayBeBehind = false;
    const { targets: running, missing } = await this.#tracker.findTargets(view);
    const stranded = await findStrandedTargets(session, { engine, view }, this.#request);
    const targets = [...running, ...stranded];
    this.#targets = targets;
    this.#forgetOutdated(content.version, view);
    const admissions: Promise<void>[] = [];
    const onContainer = (outcome: DeliveryOutcome): void => {
      if (hasFile(outcome)) admissions.push(this.#admit(session, view, outcome.container));
      this.#reportOutcome(outcome);
    };
    const pass = { targets, content, isSecret, engine: view.engine, signal, onContainer, onWarning };
    const request = { ...this.#request, ...pass, appliedVersions: this.#appliedVersions };
    const delivering = this.#deliver(session, engine, request, view);
    this.delivering = delivering;
    const problem = await delivering;
    await Promise.all(admissions);
    return problem ?? missing[0];
  }

  /** Returns the version of the content in ZooKeeper. The watch lags behind it, especially after a suspension. */
  async #readCurrentVersion(session: ZooKeeperSession): Promise<string> {
    const { source, roots } = this.#request;
    const { signal } = this.#context;
    const sources = await readSources(session, sourcesRequestOf(source, roots), signal);
    const { version } = await renderContent(source, sources, signal);
    return version;
  }

  /** Forgets the failures of earlier content, and the containers that were removed. */
  #forgetOutdated(version: string, { containers }: EngineView): void {
    const ids = new Set(containers.map(({ id }) => id));
    for (const id of this.#appliedVersions.keys()) if (!ids.has(id)) this.#appliedVersions.delete(id);
    if (version === this.#version) return;
    this.#version = version;
    this.#pausedUntilMs = 0;
    this.#backoff.reset();
    this.#containerFailures.clear();
  }

  /** Delivers the newest content if it may be tried, and otherwise the last good one. Returns the rejection, if any. */
  async #deliver(
    session: ZooKeeperSession,
    engine: Engine,
    request: DeliveryRequest,
    view: EngineView,
  ): Promise<ZkdError | undefined> {
    const rejection = await this.#findFinalRejection(session, request);
    if (!rejection && Date.now() >= this.#pausedUntilMs) {
      const hasNewTarget = (): boolean => this.#tracker.hasNewInstance(view);
      const outcomes = await this.#guard.deliver(session, engine, { ...request, hasNewTarget });
      this.#fallback.record(request, outcomes);
      if (outcomes.every(hasFile)) {
        this.#containerFailures.clear();
        return undefined;
      }
      if (hasNewTarget() && outcomes.every(({ outcome }) => outcome !== 'failed')) {
        this.#loop.wake();
        return undefined;
      }
      this.#pausedUntilMs = Date.now() + this.#backoff.nextDelayMs();
    }
    // No event reports that a user has ended the rejection, or that its container is healthy again.
    this.#schedulePass(rejection ? Date.now() + RESYNC_MS : this.#pausedUntilMs);
    const { hasFailed, withoutFile } = await this.#fallback.deliver(session, engine, request);
    if (hasFailed) this.#scheduleRetry();
    return rejection && rejectedError(rejection, withoutFile);
  }

  /** Returns the content's rejection, unless only a notification has failed and has left its container healthy. */
  async #findFinalRejection(session: ZooKeeperSession, request: DeliveryRequest): Promise<Rejection | undefined> {
    const rejection = await this.#guard.findRejection(session, request);
    if (rejection?.version !== request.content.version) return undefined;
    if (rejection.kind !== 'notification') return rejection;
    const container = await this.#context.engine.findContainer(rejection.container);
    const isUnharmed = container && conditionOf(container) === 'ready' && container.restarts <= rejection.restarts;
    return isUnharmed ? undefined : rejection;
  }

  /** Reports a delivery, and a failure unless it repeats the container's last one. */
  #reportOutcome(outcome: DeliveryOutcome): void {
    const { container, error } = outcome;
    if (outcome.outcome === 'unchanged') return;
    if (error && this.#containerFailures.get(container) === error.message) return;
    if (error) this.#containerFailures.set(container, error.message);
    this.#context.onContainer(outcome);
  }

  /** Starts a pass whenever a delivered file has disappeared, which no event reports. */
  async #checkFiles(): Promise<void> {
    const { engine, signal } = this.#context;
    for (;;) {
      await systemClock.sleep(RESYNC_MS, signal);
      const lookups = Promise.allSettled(
        this.#targets.map(({ container, path }) => engine.findChangeTime(container, path)),
      );
      const results = await unlessAborted(lookups, signal);
      if (results.some((result) => result.status === 'fulfilled' && result.value === undefined)) this.#loop.wake();
    }
  }

  /** Lets the agent register a container that now has its file. */
  async #admit(session: ZooKeeperSession, view: EngineView, container: string): Promise<void> {
    try {
      await this.#tracker.gate?.admit(session, view, idOf(container, view) ?? '');
    } catch (error) {
      logIgnoredError('The next pass admits the container again', error);
      this.#scheduleRetry();
    }
  }

  async #openSession(): Promise<ZooKeeperSession> {
    const isUsable = this.#session && this.#session.state !== 'expired' && this.#session.state !== 'closed';
    if (!this.#session || !isUsable) this.#session = await this.#context.open();
    return this.#session;
  }

  async #followSources(): Promise<void> {
    const { roots, source, settleMs } = this.#request;
    for await (const sources of followSources(this.#context, { ...sourcesRequestOf(source, roots), settleMs })) {
      this.#sources = sources;
      this.#loop.wake();
    }
  }
}

function rejectedError(rejection: Rejection, withoutFile: readonly string[]): ZkdError {
  const sentences = [
    `Version ${rejection.version} of the file is not delivered, because it was ${describeRejection(rejection)}`,
    ...(withoutFile.length > 0 ? [`There is no earlier file for ${withoutFile.join(', ')}`] : []),
    'Correct the keys or the template, or run the same command without --watch to try it again',
  ];
  return new ZkdError('refused', sentences.join('. '));
}

const idOf = (container: string, { containers }: EngineView): string | undefined =>
  containers.find(({ name }) => name === container)?.id;
