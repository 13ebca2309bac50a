/** Follows the content of the registry: a full view at the start and after each change. */
import { setTimeout as sleep } from 'node:timers/promises';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import { watchTree, type WatchContext } from '../../../znodes/index.js';
import { isProviderPath } from './dubbo.js';
import type { RegistryQuery } from './list-registrations.js';
import { instanceOf, viewOf, type Instance, type RegistryView } from './read-registry.js';
import { isInstancePath, isServicePath, servicePath } from './registry-paths.js';
import { Notifier } from '../../../runtime/async/notifier.js';
import { ignoreError } from '../../../runtime/ignore-error.js';

/** Changes within this time lead to a single view. */
const DEBOUNCE_MS = 5;

/**
 * Yields a full view of the registrations below the root, or of one service: immediately, and after each change. Never
 * ends. Like {@link watchTree}, it survives lost connections and sessions, and it rejects in the same cases. After an
 * outage, the next view includes what has changed in the meantime.
 */
export async function* followRegistry(
  { root, service }: RegistryQuery,
  context: WatchContext,
): AsyncGenerator<RegistryView, never, undefined> {
  const base = service === undefined ? root : servicePath(root, service);
  const controller = new AbortController();
  const signal = AbortSignal.any([context.signal, controller.signal]);
  const cache = new RegistryCache(root);
  const watching = cache.watch(base, { ...context, signal });
  // Abort a signal instead of racing `watching` with each wait. Every race would add a handler to this long-lived
  // promise, which is a memory leak.
  watching.catch((error: unknown) => controller.abort(error));
  try {
    for (;;) {
      await unlessAborted(cache.waitForChange(), signal);
      await sleep(DEBOUNCE_MS);
      yield cache.view();
    }
  } finally {
    controller.abort();
    await watching.catch(ignoreError('The watch was stopped, or its error has already been thrown'));
  }
}

class RegistryCache {
  readonly #root: string;
  readonly #instances = new Map<string, Instance>();
  readonly #denied = new Set<string>();
  #isLoaded = false;
  #hasChanges = false;
  readonly #notifier = new Notifier();

  constructor(root: string) {
    this.#root = root;
  }

  async watch(path: string, context: WatchContext): Promise<never> {
    const events = watchTree(
      { path, recursive: true, fromStart: true },
      {
        ...context,
        onStart: (exists) => {
          this.#isLoaded = true;
          context.onStart?.(exists);
          this.#markChanged();
        },
        onDenied: (denied) => {
          context.onDenied?.(denied);
          if (!isServicePath(this.#root, denied) && !this.#mayBeRecord(denied)) return;
          this.#denied.add(denied);
          this.#markChanged();
        },
        onNoLongerDenied: (denied) => {
          context.onNoLongerDenied?.(denied);
          if (this.#denied.delete(denied)) this.#markChanged();
        },
      },
    );
    for await (const event of events) {
      // Other programs may have nodes below an instance.
      if (!this.#mayBeRecord(event.path)) continue;
      const instance = event.node && instanceOf(this.#root, event.path, event.node);
      if (instance) this.#instances.set(event.path, instance);
      else this.#instances.delete(event.path);
      this.#markChanged();
    }
    throw new Error('The watch of the registry ended unexpectedly');
  }

  /** Resolves when something has changed since the last view. */
  async waitForChange(): Promise<void> {
    if (!this.#hasChanges || !this.#isLoaded) await this.#notifier.next();
  }

  view(): RegistryView {
    this.#hasChanges = false;
    return viewOf([...this.#instances.values()], [...this.#denied]);
  }

  #mayBeRecord(path: string): boolean {
    return isInstancePath(this.#root, path) || isProviderPath(this.#root, path);
  }

  #markChanged(): void {
    this.#hasChanges = true;
    if (this.#isLoaded) this.#notifier.notify();
  }
}
