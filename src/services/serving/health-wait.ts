/** A wait for containers, whose default timeout does not end before the engine has judged their health checks. */
import type { ContainerDetails, HealthCheck } from '../../engine/index.js';
import { systemClock } from '../../runtime/async/retry-until.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { effectiveHealth } from '../registry/index.js';

const ENGINE_DEFAULTS = { intervalMs: 30_000, timeoutMs: 30_000, retries: 3 };
/** The engine does not count the start of a check's process towards the check's timeout. */
const PROCESS_START_MS = 1000;
/** The time that the agent and the balancers get to act on the engine's result. */
const REACTION_MS = 5000;

export interface HealthTimeout {
  readonly timeoutMs: number;
  /** Whether neither a flag nor a variable has set the timeout. Only then can a health check extend it. */
  readonly isDefaultTimeout?: boolean;
  /** Whether the program gets a file without a notification. A distant health check is then not awaited. */
  readonly isUnnotified?: boolean;
}

interface HealthWaitOptions extends HealthTimeout {
  readonly signal: AbortSignal;
  readonly observer?: Pick<StepObserver, 'warn'>;
}

/** Returns how long the engine can take to report a container as healthy or unhealthy. */
function maxTimeToResultMs({ intervalMs, timeoutMs, retries, startPeriodMs = 0 }: HealthCheck): number {
  const pauseMs = intervalMs || ENGINE_DEFAULTS.intervalMs;
  const checkMs = PROCESS_START_MS + (timeoutMs || ENGINE_DEFAULTS.timeoutMs);
  const attempts = retries || ENGINE_DEFAULTS.retries;
  // A check that does not count may still be running at the beginning.
  return startPeriodMs + checkMs + attempts * (pauseMs + checkMs);
}

export interface CheckSchedule {
  /** When the last check has started, by the engine's clock. */
  readonly lastStartedAt: number;
  /** When the next check starts, by the engine's clock. That is in the past while it is running. */
  readonly dueAt: number;
  readonly intervalMs: number;
  /** How long a check is expected to take. */
  readonly durationMs: number;
}

/** Returns undefined if no check has run yet. The engine counts the interval from the end of the last check. */
export function findCheckSchedule({ healthCheck, lastHealthCheck }: ContainerDetails): CheckSchedule | undefined {
  if (!healthCheck || !lastHealthCheck) return undefined;
  const lastStartedAt = Date.parse(lastHealthCheck.startedAt);
  const endedAt = Date.parse(lastHealthCheck.endedAt ?? lastHealthCheck.startedAt);
  const intervalMs = healthCheck.intervalMs || ENGINE_DEFAULTS.intervalMs;
  const durationMs = endedAt - lastStartedAt + PROCESS_START_MS;
  return { lastStartedAt, dueAt: endedAt + intervalMs, intervalMs, durationMs };
}

export class HealthWait {
  readonly #options: HealthWaitOptions;
  readonly #startedAtMs = performance.now();
  /** For each run of a container, the waiting time after which the engine must have a result. */
  readonly #resultDueMs = new Map<string, number>();
  #timeoutMs: number;
  #isExtensionReported = false;

  constructor(options: HealthWaitOptions) {
    this.#options = options;
    this.#timeoutMs = options.timeoutMs;
  }

  /** The timeout with its extensions so far. */
  get timeoutMs(): number {
    return this.#timeoutMs;
  }

  get #waitedMs(): number {
    return performance.now() - this.#startedAtMs;
  }

  /** Calls `poll` until it returns a value. Returns undefined at the timeout, which all calls of this method share. */
  async until<T>(poll: () => Promise<T | undefined>, intervalMs: number): Promise<T | undefined> {
    const { signal } = this.#options;
    for (;;) {
      signal.throwIfAborted();
      // The last poll starts after the timeout, so that it sees all that has happened in time.
      const polledAtMs = this.#waitedMs;
      const result = await poll();
      if (result !== undefined || polledAtMs >= this.#timeoutMs) return result;
      const remainingMs = Math.max(this.#timeoutMs - this.#waitedMs, 0);
      await systemClock.sleep(Math.min(intervalMs, remainingMs), signal);
    }
  }

  /** Extends the wait if the container has had no result since its start. */
  extendIfStarting(container: ContainerDetails | undefined): void {
    if (container && effectiveHealth(container) === 'starting') this.extendFor(container);
  }

  /** Extends the wait a little. Call this in each poll for as long as the container's health check has no result. */
  extendFor({ id, name, startedAt, healthCheck }: ContainerDetails): void {
    const { timeoutMs, isDefaultTimeout, observer } = this.#options;
    if (!isDefaultTimeout || !healthCheck) return;
    const waitedMs = Math.floor(this.#waitedMs / 1000) * 1000;
    const run = `${id} ${startedAt}`;
    const isOverdue = waitedMs > timeoutMs;
    // Otherwise a crash loop would extend the wait for ever.
    if (isOverdue && !this.#resultDueMs.has(run)) return;
    const dueMs = this.#resultDueMs.getOrInsert(run, waitedMs + maxTimeToResultMs(healthCheck));
    this.#timeoutMs = Math.max(this.#timeoutMs, Math.min(waitedMs, dueMs) + REACTION_MS);
    if (!isOverdue || this.#isExtensionReported) return;
    this.#isExtensionReported = true;
    observer?.warn(
      `The health check of ${name} has no result yet, so zkd waits for up to ${formatDurationMs(dueMs + REACTION_MS)}`,
    );
  }
}
