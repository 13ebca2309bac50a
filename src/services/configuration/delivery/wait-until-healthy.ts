/** Checks whether a container is healthy with a new file. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { ZkdError } from '../../../errors.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import {
  classifyContainer,
  describeContainerState,
  effectiveHealth,
  hasStopped,
  HealthWait,
  type HealthTimeout,
} from '../../registry/index.js';
import { describeExit } from './container-exits.js';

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
  { container: before, wasRestarted }: NotifiedContainer,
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
  if (health === null) return elapsedMs >= MIN_UPTIME_MS ? 'healthy' : 'not-yet';
  const hasNewCheck = lastHealthCheck !== null && (wasRestarted || Date.parse(lastHealthCheck.startedAt) >= notifiedAt);
  if (health === 'unhealthy' && hasNewCheck)
    return before.health === 'unhealthy' ? 'still-unhealthy' : { problem: 'its health check failed' };
  return health === 'healthy' && hasNewCheck && lastHealthCheck.hasPassed ? 'healthy' : 'not-yet';
}

/**
 * Waits until the container is healthy. Rejects with `failure` as soon as it has definitely failed, and with `timeout`
 * if it does not become healthy in time.
 */
export async function waitUntilHealthy(
  engine: Engine,
  notified: NotifiedContainer,
  options: HealthTimeout & { readonly signal: AbortSignal },
): Promise<void> {
  const { id } = notified.container;
  const health = effectiveHealth(notified.container);
  const startedAt = performance.now();
  // A health check that started before the notification says nothing about the new file.
  const notifiedAt = health === null ? 0 : await engine.readClock();
  const wait = new HealthWait(options);
  const poll = async (): Promise<'healthy' | undefined> => {
    const current = await engine.findContainer(id);
    const result = evaluateHealth(notified, current, { elapsedMs: performance.now() - startedAt, notifiedAt });
    if (typeof result === 'object') throw new ZkdError('failure', result.problem, { details: { reason: 'unwell' } });
    if (current && result === 'not-yet') wait.extendFor(current);
    return result === 'healthy' ? result : undefined;
  };
  if (await wait.until(poll, POLL_INTERVAL_MS)) return;
  const problem = health === null ? 'it did not become stable' : 'no health check succeeded';
  throw new ZkdError('timeout', `${problem} within ${formatDurationMs(wait.timeoutMs)}`, {
    details: { reason: 'unwell' },
  });
}
