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
import { retryDuringOutage } from '../../runtime/async/outlast.js';
import type { SessionSource, ZooKeeperSession } from '../../zookeeper/index.js';
import { deliver, type DeliveryOutcome } from './deliver.js';
import type { WantedDelivery } from './plan-delivery.js';
import { makeContent, sourcesFor, type Content } from './delivery-source.js';
import { findInstances, findNamed, type FoundTargets, type Target } from './delivery-targets.js';
import { hasSecrets } from '../store/secrets.js';
import { followSources } from '../templates/sources.js';
import { ReconcileLoop, RETRY_MS } from '../../runtime/async/reconcile-loop.js';
import type { Sources } from '../templates/template-data.js';
import { Gate } from './gate.js';
import { findCandidates, labelledAs } from './living-instances.js';

export interface ReconcileRequest extends WantedDelivery {
  /** How long nothing must have changed before the delivery starts. */
  readonly settleMs: number;
}

export interface ReconcileContext extends SessionSource {
  readonly engine: Engine;
  /** Called for each container that has received a file or could not receive it. */
  readonly onContainer: (outcome: DeliveryOutcome) => void;
  /** Called when nothing can be delivered, once for each reason until the problem is solved. */
  readonly onTrouble: (error: unknown) => void;
}

/**
 * Runs until the signal aborts, and resolves when no delivery is running any more. Rejects if the configuration cannot
 * be followed.
 */
export async function reconcileDeliveries(request: ReconcileRequest, context: ReconcileContext): Promise<void> {
  const over = new AbortController();
  const signal = AbortSignal.any([context.signal, over.signal]);
  const reconciler = new Reconciler(request, { ...context, signal });
  const following = reconciler.follow();
  try {
    await Promise.race([reconciler.run(), ...following]);
  } catch (error) {
    if (!context.signal.aborted) throw error;
  } finally {
    over.abort();
    await Promise.allSettled([...following, reconciler.delivering]);
  }
}

interface Pass {
  readonly targets: readonly Target[];
  readonly content: Content;
  readonly isSecret: boolean;
  readonly view: EngineView;
  /** A warning for the containers that get this content. */
  readonly caution?: string;
}

interface Proven extends Pick<Pass, 'content' | 'isSecret'> {
  /** Ids of later containers that were not healthy with it. */
  readonly refusedBy: Set<string | undefined>;
}

interface Refusal {
  readonly version: string;
  readonly container: string;
  readonly containerId: string | undefined;
}

class Reconciler {
  readonly #request: ReconcileRequest;
  readonly #context: ReconcileContext;
  readonly #observer: ContainerObserver;
  readonly #gate: Gate | undefined;
  /** The last start seen of each target container, by container name. */
  readonly #starts = new Map<string, string>();
  /** The latest delivery. */
  delivering: Promise<unknown> = Promise.resolve();
  #sources: Sources | undefined;
  #registry: RegistryView | undefined;
  #session: ZooKeeperSession | undefined;
  readonly #taken = new Map<string, string>();
  /** The version with which each container was healthy, by container name. */
  readonly #healthy = new Map<string, string>();
  #identity: EngineIdentity | undefined;
  #refusal: Refusal | undefined;
  /** The last content with which all containers were healthy. */
  #proven: Proven | undefined;
  #trouble = '';
  #retryAtMs = Infinity;
  readonly #loop = new ReconcileLoop();

  constructor(request: ReconcileRequest, context: ReconcileContext) {
    this.#request = request;
    this.#context = context;
    if (request.wanted.kind === 'service') this.#gate = new Gate(request.roots.registry, request.wanted.service);
    this.#observer = new ContainerObserver(context.engine, {
      onChange: (id) => this.#see(id),
      stopGraceMs: STOP_GRACE_MS,
    });
    if (request.wanted.kind === 'named')
      for (const { container } of request.wanted.targets) this.#starts.set(container, '');
  }

  /** These promises settle only on a failure or an abort. */
  follow(): Promise<void>[] {
    const { wanted } = this.#request;
    return [
      this.#followSources(),
      observeContainers(this.#context.engine, this.#observer, {
        signal: this.#context.signal,
        onRefresh: () => undefined,
        onAvailabilityChange: () => this.#loop.wake(),
      }),
      ...(wanted.kind === 'service' ? [this.#followService(wanted.service)] : []),
    ];
  }

  run(): Promise<void> {
    const pass = async (): Promise<void> => {
      this.#retryAtMs = Infinity;
      if (!this.#sources || (this.#request.wanted.kind === 'service' && !this.#registry)) return;
      if (await this.#pass(this.#sources)) this.#tryAgain();
    };
    return this.#loop.run({ pass, nextPassAtMs: () => this.#retryAtMs }, this.#context.signal);
  }

  #tryAgain(): void {
    this.#retryAtMs = Date.now() + RETRY_MS;
  }

  /** Returns true if the pass failed for a reason that may disappear without a change. */
  async #pass(sources: Sources): Promise<boolean> {
    const { signal } = this.#context;
    try {
      const [view, content, isSecret] = await Promise.all([
        this.#view(),
        makeContent(this.#request.source, sources, signal),
        this.#open().then((session) => hasSecrets(session, sources.configuration)),
      ]);
      const isRefused = this.#isRefused(content, view);
      const { targets: all, missing } = await this.#find(view);
      for (const { container } of all) if (!this.#starts.has(container)) this.#starts.set(container, '');
      // A refused content is delivered only to containers that were healthy with it, because they may have been
      // replaced since.
      const targets = isRefused ? all.filter(({ container }) => this.#healthy.get(container) === content.version) : all;
      const pass = { targets, content, isSecret, view };
      const outcomes = await this.#deliver(pass);
      this.#reportTrouble(missing[0]);
      const failed = outcomes.find(({ outcome }) => outcome === 'failed');
      if (hasReason(failed?.error, 'gone')) return false;
      if (isUnavailable(failed?.error)) return true;
      if (failed) this.#healthy.delete(failed.container);
      if (failed && !isRefused) {
        this.#refusal = {
          version: content.version,
          container: failed.container,
          containerId: idOf(failed.container, view),
        };
      }
      if (this.#refusal) return await this.#deliverLastGood({ ...pass, targets: all });
      if (outcomes.length > 0) this.#proven = { content, isSecret, refusedBy: new Set() };
      return false;
    } catch (error) {
      if (signal.aborted) throw error;
      this.#reportTrouble(error);
      return isUnavailable(error);
    }
  }

  /**
   * Delivers the last good content while the newest one is refused, so that replaced containers have a file at all.
   * Returns true if some containers still need it.
   */
  async #deliverLastGood({ targets, content: { version }, isSecret, view }: Pass): Promise<boolean> {
    const proven = this.#proven;
    if (!proven || proven.content.version === version) return false;
    const outcomes = await this.#deliver({
      targets: targets.filter(
        ({ container }) => this.#healthy.get(container) !== version && !proven.refusedBy.has(idOf(container, view)),
      ),
      content: proven.content,
      isSecret: isSecret || proven.isSecret,
      view,
      caution: 'it has the previous file, because the newest one was rejected',
    });
    const failed = outcomes.find(({ outcome }) => outcome === 'failed');
    if (!failed || hasReason(failed.error, 'gone')) return false;
    if (!isUnavailable(failed.error)) proven.refusedBy.add(idOf(failed.container, view));
    return true;
  }

  /** Caches the engine's identity, which takes longer to read than all its containers and does not change. */
  async #view(): Promise<EngineView> {
    const { engine } = this.#context;
    const [identity, containers] = await Promise.all([this.#identity ?? engine.identify(), engine.listContainers({})]);
    this.#identity = identity;
    return { engine: identity, containers };
  }

  async #deliver({ targets, content, isSecret, view, caution = '' }: Pass): Promise<DeliveryOutcome[]> {
    const { engine, signal } = this.#context;
    const session = await this.#open();
    const passes: Promise<void>[] = [];
    const onContainer = (outcome: DeliveryOutcome): void => {
      if (outcome.outcome === 'delivered' || outcome.outcome === 'unchanged') {
        this.#healthy.set(outcome.container, content.version);
        if (this.#gate)
          passes.push(
            this.#gate.pass(session, view, idOf(outcome.container, view) ?? '').catch(() => this.#tryAgain()),
          );
      }
      if (outcome.outcome !== 'unchanged')
        this.#context.onContainer({ ...outcome, caution: outcome.caution ?? (caution || null) });
    };
    const delivering = deliver(session, engine, {
      ...this.#request,
      taken: this.#taken,
      targets,
      content,
      isSecret,
      engine: view.engine,
      signal,
      onContainer,
    });
    this.delivering = delivering;
    const outcomes = await delivering;
    await Promise.all(passes);
    const aside = targets.filter(({ isAside }) => isAside).map(({ container }) => container);
    const counting = outcomes.filter(({ container, outcome }) => outcome !== 'failed' || !aside.includes(container));
    if (counting.length < outcomes.length) this.#tryAgain();
    return counting;
  }

  /** Whether the container that was not healthy with this content still exists. */
  #isRefused({ version }: Content, view: EngineView): boolean {
    const refusal = this.#refusal;
    const isSame =
      refusal !== undefined && refusal.version === version && refusal.containerId === idOf(refusal.container, view);
    if (!isSame) this.#refusal = undefined;
    return isSame;
  }

  async #find(view: EngineView): Promise<FoundTargets> {
    const { wanted, roots } = this.#request;
    if (wanted.kind === 'named') return findNamed(wanted.targets, view);
    const session = await this.#open();
    await this.#gate?.close(session, view);
    const found = await findCandidates(session, roots.registry, wanted.service, view);
    const registrations = joinContainers(this.#registry?.instances ?? [], view);
    const isKnown = (id: string): boolean =>
      found.length > 0 || registrations.some(({ container }) => container?.id === id);
    // The first agent of this engine may start later.
    if (!labelledAs(wanted.service, view).every(({ id }) => isKnown(id))) this.#tryAgain();
    const isStopping = (id: string): boolean =>
      this.#observer.find(id)?.state === 'running' && !this.#observer.isUp(id);
    const candidates = found
      .filter(({ id }) => !isStopping(id))
      .map((one) => ({ ...one, isHeld: this.#gate?.holds(one.id) === true }));
    return findInstances(wanted, registrations, view, candidates);
  }

  #reportTrouble(trouble: unknown): void {
    const words = trouble === undefined ? '' : messageOf(trouble);
    if (words !== '' && words !== this.#trouble) this.#context.onTrouble(trouble);
    this.#trouble = words;
  }

  async #open(): Promise<ZooKeeperSession> {
    const isUsable = this.#session && this.#session.state !== 'expired' && this.#session.state !== 'closed';
    if (!this.#session || !isUsable) this.#session = await this.#context.open();
    return this.#session;
  }

  async #followSources(): Promise<void> {
    const { roots, source, settleMs } = this.#request;
    for await (const sources of followSources(this.#context, { ...sourcesFor(source, roots), settleMs })) {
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
  #see(id: string): void {
    const found = this.#observer.find(id);
    const { wanted } = this.#request;
    const isInstance = found && wanted.kind === 'service' && labelledService(found.labels) === wanted.service;
    const last = found && (this.#starts.get(found.name) ?? this.#starts.get(id) ?? (isInstance ? '' : undefined));
    if (!found || last === undefined) return;
    const start = found.state === 'running' ? `${id} ${found.startedAt ?? ''}` : '';
    this.#starts.set(found.name, start);
    if (start !== '' && last !== start) this.#loop.wake();
  }
}

const idOf = (container: string, { containers }: EngineView): string | undefined =>
  containers.find(({ name }) => name === container)?.id;
