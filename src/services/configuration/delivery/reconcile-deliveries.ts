/**
 * Keeps delivered files up to date. The files are delivered again when a key, a service or the template's result has
 * changed. They are also delivered to containers that are new, restarted or replaced. If new content makes a container
 * unhealthy, the rollout pauses until the content changes or that container is replaced. Meanwhile, new containers get
 * the last good content.
 */
import type { Engine } from '../../../engine/index.js';
import { hasReason, isUnavailable, messageOf } from '../../../errors.js';
import type { EngineView } from '../../registry/index.js';
import { ReconcileLoop, RETRY_MS } from '../../../runtime/async/reconcile-loop.js';
import { logIgnoredError } from '../../../runtime/ignore-error.js';
import type { SessionSource, ZooKeeperSession } from '../../../zookeeper/index.js';
import { hasSecrets } from '../store/secrets.js';
import { followSources } from '../templates/sources.js';
import type { Sources } from '../templates/template-data.js';
import { deliver, type DeliveryOutcome } from './deliver.js';
import { renderContent, sourcesRequestOf, type RenderedContent } from './delivery-source.js';
import type { Target } from './delivery-targets.js';
import type { DeliverySpec } from './plan-delivery.js';
import { TargetTracker } from './target-tracker.js';

export interface ReconcileRequest extends DeliverySpec {
  /** How long the data must stay unchanged before a delivery starts. */
  readonly settleMs: number;
}

export interface ReconcileContext extends SessionSource {
  readonly engine: Engine;
  /** Called for each container that has received a file or could not receive it. */
  readonly onContainer: (outcome: DeliveryOutcome) => void;
  /** Called when nothing can be delivered, once for each reason until the problem is solved. */
  readonly onError: (error: unknown) => void;
}

/**
 * Keeps the files up to date until the signal aborts, and then waits for the running delivery. Rejects if the
 * configuration cannot be watched.
 */
export async function reconcileDeliveries(request: ReconcileRequest, context: ReconcileContext): Promise<void> {
  const finished = new AbortController();
  const signal = AbortSignal.any([context.signal, finished.signal]);
  const reconciler = new Reconciler(request, { ...context, signal });
  const following = reconciler.follow();
  try {
    await Promise.race([reconciler.run(), ...following]);
  } catch (error) {
    if (!context.signal.aborted) throw error;
  } finally {
    finished.abort();
    await Promise.allSettled([...following, reconciler.delivering]);
  }
}

interface Pass {
  readonly targets: readonly Target[];
  readonly content: RenderedContent;
  readonly isSecret: boolean;
  readonly view: EngineView;
  /** A warning for the containers that get this content. */
  readonly warning?: string;
}

interface GoodContent extends Pick<Pass, 'content' | 'isSecret'> {
  /** The ids of containers that became unhealthy when they later received this content as a fallback. */
  readonly rejectedBy: Set<string | undefined>;
}

interface Rejection {
  readonly version: string;
  readonly container: string;
  readonly containerId: string | undefined;
}

class Reconciler {
  readonly #request: ReconcileRequest;
  readonly #context: ReconcileContext;
  readonly #tracker: TargetTracker;
  /** The latest delivery. */
  delivering: Promise<unknown> = Promise.resolve();
  #sources: Sources | undefined;
  #session: ZooKeeperSession | undefined;
  readonly #appliedVersions = new Map<string, string>();
  /** The version with which each container was healthy, by container name. */
  readonly #healthyVersions = new Map<string, string>();
  #rejection: Rejection | undefined;
  /** The last content with which all containers were healthy. */
  #lastGood: GoodContent | undefined;
  #lastErrorMessage = '';
  #retryAtMs = Infinity;
  readonly #loop = new ReconcileLoop();

  constructor(request: ReconcileRequest, context: ReconcileContext) {
    this.#request = request;
    this.#context = context;
    this.#tracker = new TargetTracker(request, {
      ...context,
      sharedSession: () => this.#openSession(),
      onChange: () => this.#loop.wake(),
      scheduleRetry: () => this.#scheduleRetry(),
    });
  }

  /** Starts following the sources and the targets. The returned promises settle only on a failure or an abort. */
  follow(): Promise<void>[] {
    return [this.#followSources(), ...this.#tracker.follow()];
  }

  run(): Promise<void> {
    const pass = async (): Promise<void> => {
      this.#retryAtMs = Infinity;
      if (!this.#sources || !this.#tracker.isReady) return;
      if (await this.#runPass(this.#sources)) this.#scheduleRetry();
    };
    return this.#loop.run({ pass, nextPassAtMs: () => this.#retryAtMs }, this.#context.signal);
  }

  #scheduleRetry(): void {
    this.#retryAtMs = Date.now() + RETRY_MS;
  }

  /** Runs one pass and reports its error. Returns true if the pass should be retried even if nothing changes. */
  async #runPass(sources: Sources): Promise<boolean> {
    try {
      return await this.#deliverLatest(sources);
    } catch (error) {
      if (this.#context.signal.aborted) throw error;
      this.#reportError(error);
      return isUnavailable(error);
    }
  }

  /** Renders and delivers the latest content. Returns true if the pass should be retried. */
  async #deliverLatest(sources: Sources): Promise<boolean> {
    const [view, content, isSecret] = await Promise.all([
      this.#tracker.viewEngine(),
      renderContent(this.#request.source, sources, this.#context.signal),
      this.#openSession().then((session) => hasSecrets(session, sources.configuration)),
    ]);
    const isRejected = this.#isStillRejected(content, view);
    const { targets, missing } = await this.#tracker.findTargets(view);
    const pass = { targets, content, isSecret, view };
    // Content that made one container unhealthy is still delivered to the containers that were healthy with it, because
    // those containers may have been replaced and lost the file.
    const wasHealthy = ({ container }: Target): boolean => this.#healthyVersions.get(container) === content.version;
    const outcomes = await this.#deliver({ ...pass, targets: isRejected ? targets.filter(wasHealthy) : targets });
    this.#reportError(missing[0]);
    const failed = outcomes.find(({ outcome }) => outcome === 'failed');
    if (failed) {
      const { container, error } = failed;
      if (hasReason(error, 'gone')) return false;
      if (isUnavailable(error)) return true;
      this.#healthyVersions.delete(container);
      if (!isRejected) this.#rejection = { version: content.version, container, containerId: idOf(container, view) };
    }
    if (this.#rejection) return this.#deliverLastGood(pass);
    if (outcomes.length > 0) this.#lastGood = { content, isSecret, rejectedBy: new Set() };
    return false;
  }

  /**
   * Delivers the last good content while the rollout of the newest content is paused, so that replaced containers still
   * get a file. Returns true if some containers still need the last good content.
   */
  async #deliverLastGood({ targets, content: { version }, isSecret, view }: Pass): Promise<boolean> {
    const lastGood = this.#lastGood;
    if (!lastGood || lastGood.content.version === version) return false;
    const outcomes = await this.#deliver({
      targets: targets.filter(
        ({ container }) =>
          this.#healthyVersions.get(container) !== version && !lastGood.rejectedBy.has(idOf(container, view)),
      ),
      content: lastGood.content,
      isSecret: isSecret || lastGood.isSecret,
      view,
      warning: 'it received the previous file, because the rollout of the newest one failed',
    });
    const failed = outcomes.find(({ outcome }) => outcome === 'failed');
    if (!failed || hasReason(failed.error, 'gone')) return false;
    if (!isUnavailable(failed.error)) lastGood.rejectedBy.add(idOf(failed.container, view));
    return true;
  }

  /** Delivers the content of a pass. Failures of out-of-service instances are retried, and left out of the result. */
  async #deliver({ targets, content, isSecret, view, warning }: Pass): Promise<DeliveryOutcome[]> {
    const { engine, signal } = this.#context;
    const session = await this.#openSession();
    const admissions: Promise<void>[] = [];
    const onContainer = (outcome: DeliveryOutcome): void => {
      if (outcome.outcome === 'delivered' || outcome.outcome === 'unchanged') {
        this.#healthyVersions.set(outcome.container, content.version);
        admissions.push(this.#admit(session, view, outcome.container));
      }
      if (outcome.outcome !== 'unchanged')
        this.#context.onContainer({ ...outcome, warning: outcome.warning ?? warning ?? null });
    };
    const delivering = deliver(session, engine, {
      ...this.#request,
      appliedVersions: this.#appliedVersions,
      targets,
      content,
      isSecret,
      engine: view.engine,
      signal,
      onContainer,
    });
    this.delivering = delivering;
    const outcomes = await delivering;
    await Promise.all(admissions);
    const outOfService = targets.filter(({ isOutOfService }) => isOutOfService).map(({ container }) => container);
    const relevant = outcomes.filter(
      ({ container, outcome }) => outcome !== 'failed' || !outOfService.includes(container),
    );
    if (relevant.length < outcomes.length) this.#scheduleRetry();
    return relevant;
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

  /**
   * Returns whether this content has made a container unhealthy, and that container still exists. Otherwise clears the
   * stored rejection, so that the rollout continues.
   */
  #isStillRejected({ version }: RenderedContent, view: EngineView): boolean {
    const rejection = this.#rejection;
    const isSame =
      rejection !== undefined &&
      rejection.version === version &&
      rejection.containerId === idOf(rejection.container, view);
    if (!isSame) this.#rejection = undefined;
    return isSame;
  }

  /** Reports an error unless it repeats the previous one. Undefined means that the last error is resolved. */
  #reportError(error: unknown): void {
    const message = error === undefined ? '' : messageOf(error);
    if (message !== '' && message !== this.#lastErrorMessage) this.#context.onError(error);
    this.#lastErrorMessage = message;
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

const idOf = (container: string, { containers }: EngineView): string | undefined =>
  containers.find(({ name }) => name === container)?.id;
