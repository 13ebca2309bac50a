/** Checks whether a container is healthy after a restart, or with a new file. */
import type { ContainerDetails, Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { retryUntil, waitUntil } from '../../runtime/async/retry-until.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import { classifyContainer, describeContainerState, effectiveHealth, hasStopped } from '../registry/index.js';
import { findCheckSchedule, HealthWait, type HealthTimeout } from './health-wait.js';
import { describeExit, STATE_CHANGE } from './container-exits.js';

const POLL_INTERVAL_MS = 100;
/**
 * How long a container without a health check must keep running. A program that fails because of its configuration
 * usually exits at once.
 */
const MIN_UPTIME_MS = 1000;

/** A container that was notified of a new file. */
export interface NotifiedContainer {
  /** The container's state before the notification. */
  readonly container: ContainerDetails;
  readonly wasRestarted: boolean;
  /** Whether the container only has to keep running, like one without a health check. */
  readonly ignoresHealth?: boolean;
  /** The engine's time after which a check has to start. By default, that is the beginning of the wait. */
  readonly notifiedAt?: number;
}

/** With `still-unhealthy`, the container was unhealthy before the new file, and may yet recover. */
export type HealthResult = 'healthy' | 'not-yet' | 'still-unhealthy' | { readonly problem: string };

/**
 * Evaluates the health of a container that was notified of a new file. If the container has a health check, a new check
 * must succeed. A check is new if it started after the restart, or after the notification (`notifiedAt`, by the
 * engine's clock). A container without a health check only has to keep running. `current` is undefined if the container
 * no longer exists.
 */
export function evaluateHealth(
  { container: before, wasRestarted, ignoresHealth }: NotifiedContainer,
  current: ContainerDetails | undefined,
  { elapsedMs, notifiedAt }: { readonly elapsedMs: number; readonly notifiedAt: number },
): HealthResult {
  // An explicit restart resets the engine's count.
  const state = classifyContainer(current, wasRestarted ? { restarts: 0 } : before);
  // The rollback starts the container again, so the message must not describe its present state.
  if (current?.state === 'exited') return { problem: describeExit(current) };
  if (!current || hasStopped(state)) return { problem: describeContainerState(state) };
  const { lastHealthCheck } = current;
  const health = effectiveHealth(current);
  if (health === null || ignoresHealth) return elapsedMs >= MIN_UPTIME_MS ? 'healthy' : 'not-yet';
  // A check of the same millisecond may have started first.
  const hasNewCheck = lastHealthCheck !== null && (wasRestarted || Date.parse(lastHealthCheck.startedAt) > notifiedAt);
  if (health === 'unhealthy' && hasNewCheck)
    return before.health === 'unhealthy' ? 'still-unhealthy' : { problem: 'its health check failed' };
  return health === 'healthy' && hasNewCheck && lastHealthCheck.hasPassed ? 'healthy' : 'not-yet';
}

type WaitOptions = HealthTimeout & { readonly signal: AbortSignal };

const unwellError = (code: 'negative' | 'timeout', cause: string): ZkdError =>
  new ZkdError(code, cause, { details: { reason: 'unwell' } });

/**
 * Waits until the container is healthy, and returns its state at that time. Rejects with the reason `unwell`: with
 * `negative` if it has exited or fails its health check, and otherwise with `timeout`.
 */
export async function waitUntilHealthy(
  engine: Engine,
  notified: NotifiedContainer,
  options: WaitOptions,
): Promise<ContainerDetails> {
  const { id } = notified.container;
  const health = notified.ignoresHealth ? null : effectiveHealth(notified.container);
  const startedAt = performance.now();
  // A health check that started before the notification says nothing about the new file.
  const notifiedAt = health === null ? 0 : (notified.notifiedAt ?? (await engine.readClock()));
  const wait = new HealthWait(options);
  let code: 'negative' | 'timeout' = 'timeout';
  const poll = async (): Promise<ContainerDetails | undefined> => {
    const current = await engine.findContainer(id);
    const result = evaluateHealth(notified, current, { elapsedMs: performance.now() - startedAt, notifiedAt });
    if (typeof result === 'object') throw unwellError('negative', result.problem);
    if (current && result === 'not-yet') wait.extendFor(current);
    code = result === 'still-unhealthy' ? 'negative' : 'timeout';
    return result === 'healthy' ? current : undefined;
  };
  const healthy = await wait.until(poll, POLL_INTERVAL_MS);
  if (healthy) return healthy;
  const problem = health === null ? 'it did not become stable' : 'no health check succeeded';
  throw unwellError(code, `${problem} within ${formatDurationMs(wait.timeoutMs)}`);
}

/**
 * Checks a healthy container that has received a file without a notification. If its next health check is not due
 * within the timeout, it only has to keep running. Rejects like {@link waitUntilHealthy}.
 */
export async function confirmUnnotified(
  engine: Engine,
  container: ContainerDetails,
  options: WaitOptions,
): Promise<ContainerDetails> {
  const notified = { container, wasRestarted: false };
  // The program needs some time to notice the file.
  const running = await waitUntilHealthy(engine, { ...notified, ignoresHealth: true }, options);
  const schedule = findCheckSchedule(running);
  if (!schedule || hasDeteriorated(container, running)) return waitUntilHealthy(engine, notified, options);
  const { lastStartedAt, dueAt, intervalMs, durationMs } = schedule;
  const hasTimeForAnotherCheck = intervalMs + 2 * durationMs <= options.timeoutMs;
  if (hasTimeForAnotherCheck) return waitUntilHealthy(engine, notified, options);
  const dueInMs = dueAt - (await engine.readClock());
  if (dueInMs > options.timeoutMs) return running;
  // The next check may be the only one in time. So it counts even if it has already started, and it gets time to end.
  const timeoutMs = Math.max(options.timeoutMs, dueInMs + durationMs);
  return waitUntilHealthy(engine, { ...notified, notifiedAt: lastStartedAt }, { ...options, timeoutMs });
}

/** Whether a container is no longer healthy, or has failed a check since an earlier inspection. */
function hasDeteriorated(earlier: ContainerDetails, current: ContainerDetails): boolean {
  const check = current.lastHealthCheck;
  const hasNewFailure = check?.hasPassed === false && check.startedAt !== earlier.lastHealthCheck?.startedAt;
  return hasNewFailure || effectiveHealth(current) !== 'healthy';
}

/** Waits until a container that has exited runs again and is healthy. Rejects like {@link waitUntilHealthy}. */
export async function awaitComeback(engine: Engine, id: string, options: WaitOptions): Promise<ContainerDetails> {
  const { timeoutMs, signal } = options;
  // Podman reports a container as exited until its restart policy has started it.
  const hasLeftExit = async (): Promise<boolean> => (await engine.findContainer(id))?.state !== 'exited';
  await waitUntil(hasLeftExit, { ...STATE_CHANGE, signal });
  const findRunning = async (): Promise<ContainerDetails | undefined> => {
    const current = await engine.findContainer(id);
    if (current?.state === 'running') return current;
    if (current?.state === 'restarting') return undefined;
    const cause =
      current?.state === 'exited' ? describeExit(current) : describeContainerState(classifyContainer(current));
    throw unwellError('negative', cause);
  };
  const container = await retryUntil(findRunning, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
  if (!container) throw unwellError('timeout', `it did not start again within ${formatDurationMs(timeoutMs)}`);
  if (options.isUnnotified && effectiveHealth(container) === 'healthy')
    return confirmUnnotified(engine, container, options);
  return waitUntilHealthy(engine, { container, wasRestarted: false }, options);
}
