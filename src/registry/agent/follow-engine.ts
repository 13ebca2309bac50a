/** Keeps a container observer up to date, even if the engine restarts or its event stream breaks. */
import type { Engine } from '../../engine/index.js';
import { isUnavailable, messageOf } from '../../errors.js';
import { retryUntilAborted } from '../../runtime/async/retry-during-outage.js';
import type { ContainerObserver } from './container-observer.js';
import { pause } from '../../runtime/async/pause.js';
import { RESYNC_MS } from '../../runtime/async/reconcile-loop.js';

export interface FollowEngineOptions {
  readonly resyncMs: number;
  readonly signal: AbortSignal;
  /** Called after each full listing of the containers. */
  readonly onRefresh: () => void;
  /** Called once with the reason when the engine becomes unavailable, and with undefined when it answers again. */
  readonly onAvailabilityChange: (problem: string | undefined) => void;
}

/**
 * Follows the engine until the signal aborts, then resolves. The first call of `onRefresh` means that all containers are
 * known. Rejects if the first listing fails, and with any error other than an unavailable engine.
 */
export async function followEngine(
  engine: Engine,
  observer: ContainerObserver,
  options: FollowEngineOptions,
): Promise<void> {
  const { signal, onAvailabilityChange } = options;
  const engineWas: { seen: boolean; away: boolean } = { seen: false, away: false };
  const onOutage = (error: unknown): void => {
    if (!engineWas.away) onAvailabilityChange(messageOf(error));
    engineWas.away = true;
  };
  const isOutage = (error: unknown): boolean => engineWas.seen && isUnavailable(error);
  await retryUntilAborted({ signal, isOutage, onOutage }, (recovered) =>
    followStream(engine, observer, options, () => {
      recovered();
      if (engineWas.away) onAvailabilityChange(undefined);
      Object.assign(engineWas, { seen: true, away: false });
    }),
  );
}

/** Follows the engine until the signal aborts. Rejects if its event stream breaks. */
async function followStream(
  engine: Engine,
  observer: ContainerObserver,
  { signal: parentSignal, resyncMs, onRefresh }: FollowEngineOptions,
  onAvailable: () => void,
): Promise<void> {
  const controller = new AbortController();
  const signal = AbortSignal.any([parentSignal, controller.signal]);
  // Subscribes before the first listing, so that no later change is missed.
  const events = engine.events({ labels: {}, signal });
  const look = async (): Promise<void> => {
    await observer.refresh();
    onRefresh();
  };
  const lookAgain = async (): Promise<void> => {
    for (;;) {
      await pause(resyncMs, signal);
      if (isAborted(signal)) return;
      await look();
    }
  };
  const hear = async (): Promise<void> => {
    const heard = new Set<Promise<void>>();
    for await (const event of events) {
      // Events are handled concurrently, because containers are independent of each other.
      const hearing = observer.handleEvent(event).finally(() => heard.delete(hearing));
      hearing.catch((error: unknown) => controller.abort(error));
      heard.add(hearing);
    }
    controller.signal.throwIfAborted();
  };
  const hearing = hear();
  hearing.catch(() => undefined);
  try {
    await look();
    onAvailable();
    await Promise.race([hearing, lookAgain()]);
    if (!parentSignal.aborted) controller.signal.throwIfAborted();
  } finally {
    controller.abort();
  }
}

/** A function, so that the compiler does not assume that `aborted` is unchanged after an `await`. */
const isAborted = (signal: AbortSignal): boolean => signal.aborted;

/**
 * Keeps the observer up to date until the signal aborts. Engine errors are ignored here; the next pass reports them.
 */
export async function observeContainers(
  engine: Engine,
  observer: ContainerObserver,
  options: Omit<FollowEngineOptions, 'resyncMs'>,
): Promise<void> {
  const follow = () => followEngine(engine, observer, { ...options, resyncMs: RESYNC_MS });
  await retryUntilAborted({ signal: options.signal, isOutage: () => true }, follow);
}
