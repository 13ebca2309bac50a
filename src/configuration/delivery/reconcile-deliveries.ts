/**
 * Keeps delivered files up to date: delivers when a key, a service or the template's result has changed, and to
 * containers that are new, restarted or replaced. If a container is not healthy with a content, that content is not
 * rolled out further until the content changes or the container is replaced. Meanwhile, new containers get the last
 * good content.
 */
import type { Engine, EngineIdentity } from '../../engine/index.js';
import { hasReason, isUnavailable, messageOf } from '../../errors.js';
import {
  ContainerObserver,
  followRegistry,
  joinContainers,
  labelledService,
  observeContainers,
  STOP_GRACE_MS,
  type EngineView,
  type RegistryView,
} from '../../registry/index.js';
import { retryDuringOutage } from '../../runtime/async/retry-during-outage.js';
import type { SessionSource, ZooKeeperSession } from '../../zookeeper/index.js';
import { deliver, type DeliveryOutcome } from './deliver.js';
import type { DeliverySpec } from './plan-delivery.js';
import { renderContent, sourcesRequestOf, type RenderedContent } from './delivery-source.js';
import { findInstances, findNamedContainers, type FoundTargets, type Target } from './delivery-targets.js';
import { hasSecrets } from '../store/secrets.js';
import { followSources } from '../templates/sources.js';
import { ReconcileLoop, RETRY_MS } from '../../runtime/async/reconcile-loop.js';
import type { Sources } from '../templates/template-data.js';
import { RegistrationGate } from './registration-gate.js';
import { findCandidates, listRunningInstances } from './running-instances.js';

export interface ReconcileRequest extends DeliverySpec {
  /** How long nothing must have changed before the delivery starts. */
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
 * Runs until the signal aborts, and resolves when no delivery is running any more. Rejects if the configuration cannot
 * be followed.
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
  /** Ids of later containers that were not healthy with it. */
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
  readonly #observer: ContainerObserver;
  readonly #gate: RegistrationGate | undefined;
  /** The last start seen of each target container, by container name. */
  readonly #lastStarts = new Map<string, string>();
  /** The latest delivery. */
  delivering: Promise<unknown> = Promise.resolve();
  #sources: Sources | undefined;
  #registry: RegistryView | undefined;
  #session: ZooKeeperSession | undefined;
  readonly #appliedVersions = new Map<string, string>();
  /** The version with which each container was healthy, by container name. */
  readonly #healthyVersions = new Map<string, string>();
  #identity: EngineIdentity | undefined;
  #rejection: Rejection | undefined;
  /** The last content with which all containers were healthy. */
  #lastGood: GoodContent | undefined;
  #lastErrorMessage = '';
  #retryAtMs = Infinity;
  readonly #loop = new ReconcileLoop();

  constructor(request: ReconcileRequest, context: ReconcileContext) {
    this.#request = request;
    this.#context = context;
    if (request.selector.kind === 'service')
      this.#gate = new RegistrationGate(request.roots.registry, request.selector.service);
    this.#observer = new ContainerObserver(context.engine, {
      onChange: (id) => this.#onContainerChange(id),
      stopGraceMs: STOP_GRACE_MS,
    });
    if (request.selector.kind === 'named')
      for (const { container } of request.selector.targets) this.#lastStarts.set(container, '');
  }

  /** These promises settle only on a failure or an abort. */
  follow(): Promise<void>[] {
    const { selector } = this.#request;
    return [
      this.#followSources(),
      observeContainers(this.#context.engine, this.#observer, {
        signal: this.#context.signal,
        onRefresh: () => undefined,
        onAvailabilityChange: () => this.#loop.wake(),
      }),
      ...(selector.kind === 'service' ? [this.#followService(selector.service)] : []),
    ];
  }

  run(): Promise<void> {
    const pass = async (): Promise<void> => {
      this.#retryAtMs = Infinity;
      if (!this.#sources || (this.#request.selector.kind === 'service' && !this.#registry)) return;
      if (await this.#runPass(this.#sources)) this.#scheduleRetry();
    };
    return this.#loop.run({ pass, nextPassAtMs: () => this.#retryAtMs }, this.#context.signal);
  }

  #scheduleRetry(): void {
    this.#retryAtMs = Date.now() + RETRY_MS;
  }

  /** Returns true if the pass failed for a reason that may disappear without a change. */
  async #runPass(sources: Sources): Promise<boolean> {
    const { signal } = this.#context;
    try {
      const [view, content, isSecret] = await Promise.all([
        this.#viewEngine(),
        renderContent(this.#request.source, sources, signal),
        this.#openSession().then((session) => hasSecrets(session, sources.configuration)),
      ]);
      const isRejected = this.#isStillRejected(content, view);
      const { targets: all, missing } = await this.#findTargets(view);
      for (const { container } of all) if (!this.#lastStarts.has(container)) this.#lastStarts.set(container, '');
      // A refused content is delivered only to containers that were healthy with it, because they may have been
      // replaced since.
      const targets = isRejected
        ? all.filter(({ container }) => this.#healthyVersions.get(container) === content.version)
        : all;
      const pass = { targets, content, isSecret, view };
      const outcomes = await this.#deliver(pass);
      this.#reportError(missing[0]);
      const failed = outcomes.find(({ outcome }) => outcome === 'failed');
      if (hasReason(failed?.error, 'gone')) return false;
      if (isUnavailable(failed?.error)) return true;
      if (failed) this.#healthyVersions.delete(failed.container);
      if (failed && !isRejected) {
        this.#rejection = {
          version: content.version,
          container: failed.container,
          containerId: idOf(failed.container, view),
        };
      }
      if (this.#rejection) return await this.#deliverLastGood({ ...pass, targets: all });
      if (outcomes.length > 0) this.#lastGood = { content, isSecret, rejectedBy: new Set() };
      return false;
    } catch (error) {
      if (signal.aborted) throw error;
      this.#reportError(error);
      return isUnavailable(error);
    }
  }

  /**
   * Delivers the last good content while the newest one is refused, so that replaced containers have a file at all.
   * Returns true if some containers still need it.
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
      warning: 'it has the previous file, because the newest one was rejected',
    });
    const failed = outcomes.find(({ outcome }) => outcome === 'failed');
    if (!failed || hasReason(failed.error, 'gone')) return false;
    if (!isUnavailable(failed.error)) lastGood.rejectedBy.add(idOf(failed.container, view));
    return true;
  }

  /** Caches the engine's identity, which takes longer to read than all its containers and does not change. */
  async #viewEngine(): Promise<EngineView> {
    const { engine } = this.#context;
    const [identity, containers] = await Promise.all([this.#identity ?? engine.identify(), engine.listContainers({})]);
    this.#identity = identity;
    return { engine: identity, containers };
  }

  async #deliver({ targets, content, isSecret, view, warning = '' }: Pass): Promise<DeliveryOutcome[]> {
    const { engine, signal } = this.#context;
    const session = await this.#openSession();
    const admissions: Promise<void>[] = [];
    const onContainer = (outcome: DeliveryOutcome): void => {
      if (outcome.outcome === 'delivered' || outcome.outcome === 'unchanged') {
        this.#healthyVersions.set(outcome.container, content.version);
        if (this.#gate)
          admissions.push(
            this.#gate.admit(session, view, idOf(outcome.container, view) ?? '').catch(() => this.#scheduleRetry()),
          );
      }
      if (outcome.outcome !== 'unchanged')
        this.#context.onContainer({ ...outcome, warning: outcome.warning ?? (warning || null) });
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

  /** Whether the container that was not healthy with this content still exists. */
  #isStillRejected({ version }: RenderedContent, view: EngineView): boolean {
    const rejection = this.#rejection;
    const isSame =
      rejection !== undefined &&
      rejection.version === version &&
      rejection.containerId === idOf(rejection.container, view);
    if (!isSame) this.#rejection = undefined;
    return isSame;
  }

  async #findTargets(view: EngineView): Promise<FoundTargets> {
    const { selector, roots } = this.#request;
    if (selector.kind === 'named') return findNamedContainers(selector.targets, view);
    const session = await this.#openSession();
    await this.#gate?.close(session, view);
    const found = await findCandidates(session, roots.registry, selector.service, view);
    const registrations = joinContainers(this.#registry?.instances ?? [], view);
    const isKnown = (id: string): boolean =>
      found.length > 0 || registrations.some(({ container }) => container?.id === id);
    // The first agent of this engine may start later.
    if (!listRunningInstances(selector.service, view).every(({ id }) => isKnown(id))) this.#scheduleRetry();
    const isStopping = (id: string): boolean =>
      this.#observer.find(id)?.state === 'running' && !this.#observer.isUp(id);
    const candidates = found
      .filter(({ id }) => !isStopping(id))
      .map((candidate) => ({ ...candidate, isHeld: this.#gate?.holds(candidate.id) === true }));
    return findInstances(selector, registrations, view, candidates);
  }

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

  async #followService(service: string): Promise<void> {
    const { open, signal } = this.#context;
    await retryDuringOutage(
      { signal, isOutage: (error) => isUnavailable(error) && this.#registry !== undefined },
      async () => {
        for await (const view of followRegistry({ root: this.#request.roots.registry, service }, { open, signal })) {
          this.#registry = view;
          this.#loop.wake();
        }
      },
    );
  }

  /**
   * Starts a pass when a container has started: it may have lost the file, never had it, or missed an update while it
   * was paused.
   */
  #onContainerChange(id: string): void {
    const found = this.#observer.find(id);
    const { selector } = this.#request;
    const isInstance = found && selector.kind === 'service' && labelledService(found.labels) === selector.service;
    const last =
      found && (this.#lastStarts.get(found.name) ?? this.#lastStarts.get(id) ?? (isInstance ? '' : undefined));
    if (!found || last === undefined) return;
    const start = found.state === 'running' ? `${id} ${found.startedAt ?? ''}` : '';
    this.#lastStarts.set(found.name, start);
    if (start !== '' && last !== start) this.#loop.wake();
  }
}

const idOf = (container: string, { containers }: EngineView): string | undefined =>
  containers.find(({ name }) => name === container)?.id;
