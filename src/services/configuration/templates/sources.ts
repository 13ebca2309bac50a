/** Reads the data for templates (keys, registered services and variables), either once or again after each change. */
import { isUnavailable } from '../../../errors.js';
import { followRegistry, joinContainers, listRegistrations, type Registration } from '../../registry/index.js';
import { retryDuringOutage } from '../../../runtime/async/retry-during-outage.js';
import { escapeLine } from '../../../runtime/text/encode-text.js';
import type { SessionSource, ZooKeeperSession } from '../../../zookeeper/index.js';
import { followConfiguration, maxSettleMs } from '../store/follow.js';
import { readConfiguration, type Configuration } from '../store/read.js';
import type { ServiceInstance, Sources } from './template-data.js';
import { findTemplateNeeds, type TemplateNeeds } from './template-needs.js';
import { Notifier } from '../../../runtime/async/notifier.js';
import type { Prefixes } from '../store/keys.js';

export interface SourcesRequest {
  /** The templates. Their text is analyzed so that, where possible, only the data that they use is read. */
  readonly templates: readonly (string | Uint8Array)[];
  /** The keys to read, for a file that has no template. */
  readonly prefix?: Prefixes;
  /** Root of the configuration. */
  readonly root: string;
  /** The znode whose children are the services. */
  readonly registry: string;
  readonly env: Sources['env'];
}

async function findNeeds({ templates, prefix }: SourcesRequest, signal?: AbortSignal): Promise<TemplateNeeds> {
  return prefix === undefined ? findTemplateNeeds(templates, { signal }) : { prefix, hasServices: false };
}

/** Reads the data that the templates need. Rejects with `usage` for an invalid template. */
export async function readSources(
  session: ZooKeeperSession,
  request: SourcesRequest,
  signal?: AbortSignal,
): Promise<Sources> {
  const { root, registry, env } = request;
  const { prefix, hasServices } = await findNeeds(request, signal);
  const [configuration, registered] = await Promise.all([
    prefix === null ? emptyConfiguration(root) : readConfiguration(session, { root, prefix, signal }),
    hasServices ? listRegistrations(session, { root: registry }, Promise.resolve(undefined)) : undefined,
  ]);
  const { registrations = [], denied = [] } = registered ?? {};
  return { configuration, services: servicesOf(registrations), registry: { root: registry, denied }, env };
}

export interface FollowOptions {
  /** How long the data must stay unchanged before it is returned. */
  readonly settleMs: number;
}

/**
 * Yields the data at the start, and again once it has changed and then stayed unchanged for `settleMs` (waiting no
 * longer than {@link maxSettleMs}). Like {@link followConfiguration}, it survives lost connections and sessions, during
 * which the last data stays valid.
 */
export async function* followSources(
  context: SessionSource,
  request: SourcesRequest & FollowOptions,
): AsyncGenerator<Sources, never, undefined> {
  const finished = new AbortController();
  const watcher = new SourcesWatcher(
    { ...context, signal: AbortSignal.any([context.signal, finished.signal]) },
    request,
    await findNeeds(request, context.signal),
  );
  try {
    for (;;) yield await watcher.next();
  } finally {
    finished.abort();
    await watcher.done;
  }
}

class SourcesWatcher {
  /** Resolves when all watching has ended. */
  readonly done: Promise<unknown>;
  readonly #context: SessionSource;
  readonly #request: SourcesRequest & FollowOptions;
  #configuration: Configuration | undefined;
  #services: Sources['services'] | undefined;
  #denied: readonly string[] = [];
  #hasChanged = true;
  #failure: Error | undefined;
  readonly #notifier = new Notifier();
  #settleTimer: NodeJS.Timeout | undefined;
  #settleDeadline = 0;

  constructor(context: SessionSource, request: SourcesRequest & FollowOptions, needs: TemplateNeeds) {
    this.#context = context;
    this.#request = request;
    const { prefix, hasServices } = needs;
    if (prefix === null) this.#configuration = emptyConfiguration(request.root);
    if (!hasServices) this.#services = new Map();
    context.signal.addEventListener('abort', () => this.#fail(context.signal.reason), { once: true });
    this.done = Promise.all([
      prefix === null ? undefined : this.#followKeys(prefix),
      hasServices ? this.#followServices(prefix === null) : undefined,
    ]);
  }

  /** Returns the next data. Rejects after a permanent failure. */
  async next(): Promise<Sources> {
    for (;;) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#hasChanged && this.#configuration && this.#services) {
        this.#hasChanged = false;
        const registry = { root: this.#request.registry, denied: this.#denied };
        return { configuration: this.#configuration, services: this.#services, registry, env: this.#request.env };
      }
      await this.#notifier.next();
    }
  }

  async #followKeys(prefix: Prefixes | undefined): Promise<void> {
    const { root, settleMs } = this.#request;
    try {
      for await (const configuration of followConfiguration(this.#context, { root, prefix, settleMs })) {
        this.#configuration = configuration;
        this.#publish();
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  async #followServices(reportsConnection: boolean): Promise<void> {
    const { open, signal, onConnection } = this.#context;
    // If the keys are watched too, that watch already reports the state of the connection.
    const context = { open, signal, onConnection: reportsConnection ? onConnection : undefined };
    const isOutage = (error: unknown): boolean => isUnavailable(error) && this.#services !== undefined;
    await retryDuringOutage({ signal, isOutage }, async () => {
      for await (const { instances, denied } of followRegistry({ root: this.#request.registry }, context)) {
        const isFirst = this.#services === undefined;
        this.#services = servicesOf(joinContainers(instances, undefined));
        this.#denied = denied;
        if (isFirst) this.#publish();
        else this.#settle();
      }
    }).catch((error: unknown) => this.#fail(error));
  }

  /** Delays the next update until the services have settled. `followConfiguration` does the same for keys. */
  #settle(): void {
    const { settleMs } = this.#request;
    const now = performance.now();
    if (this.#settleTimer === undefined) this.#settleDeadline = now + maxSettleMs(settleMs);
    clearTimeout(this.#settleTimer);
    this.#settleTimer = setTimeout(() => this.#publish(), Math.max(0, Math.min(settleMs, this.#settleDeadline - now)));
  }

  #publish(): void {
    clearTimeout(this.#settleTimer);
    this.#settleTimer = undefined;
    this.#hasChanged = true;
    this.#notifier.notify();
  }

  #fail(error: unknown): void {
    clearTimeout(this.#settleTimer);
    this.#failure ??= error as Error;
    this.#notifier.notify();
  }
}

const emptyConfiguration = (root: string): Configuration => ({
  root,
  revision: 0,
  keys: new Map(),
  collections: new Map(),
  denied: [],
});

function servicesOf(registrations: readonly Registration[]): Sources['services'] {
  const services = new Map<string, ServiceInstance[]>();
  for (const { service, id, address, port, tags, metadata, usable, problem } of registrations) {
    if (problem !== null || address === null) continue;
    const instances = services.getOrInsert(service, []);
    // Line breaks are escaped, because anyone can write these values and could change the meaning of a rendered file.
    const entries = Object.entries(metadata).map(([key, value]) => [escapeLine(key), escapeLine(value)] as const);
    instances.push({ id, address, port, tags: tags.map(escapeLine), metadata: Object.fromEntries(entries), usable });
  }
  return services;
}
