/** Checks whether a container is healthy with a new file. */
import type { ContainerDetails, Engine, EngineEvent } from '../../../engine/index.js';
import { hasCode, hasReason, ZkdError } from '../../../errors.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { waitUntil } from '../../../runtime/async/retry-until.js';
import { KILLED_EXIT_CODE } from '../../../runtime/stop-codes.js';
import {
  classifyContainer,
  describeContainerState,
  effectiveHealth,
  hasStopped,
  HealthWait,
  type HealthTimeout,
} from '../../registry/index.js';

const POLL_INTERVAL_MS = 100;
/**
 * How long a container without a health check must keep running. A program that fails because of its configuration
 * usually exits at once.
 */
const MIN_UPTIME_MS = 1000;
/** The numbers of SIGQUIT, SIGKILL and SIGTERM, as the engine's events report them. */
const STOP_SIGNALS = ['3', '9', '15'];
/** How long the engine may need to report an exit, or to start a container that it is restarting. */
const STATE_CHANGE = { timeoutMs: 3000, intervalMs: POLL_INTERVAL_MS };
/** How long to look for a crash after a command has failed by itself. */
const EXIT_DELAY_MS = 500;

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

/**
 * Runs `wait`. If it fails because someone stopped the container, rejects with the reason `not-running` instead, since
 * the new file did not cause the failure. If someone restarted the container, it waits again.
 */
export async function detectExternalStop(
  engine: Engine,
  { containerId, signal }: { readonly containerId: string; readonly signal: AbortSignal },
  wait: () => Promise<void>,
): Promise<void> {
  const startedAt = performance.now();
  await wait().catch(async (error: unknown) => {
    if (!hasReason(error, 'unwell') && !hasCode(error, 'timeout')) throw error;
    const stop = await findStop(engine, containerId, startedAt, signal);
    if (!stop) throw error;
    const hasStartedAgain = async (): Promise<boolean> => {
      const current = await engine.findContainer(containerId);
      return Date.parse(current?.startedAt ?? '') >= Date.parse(stop.time);
    };
    if (!(await waitUntil(hasStartedAgain, { ...STATE_CHANGE, signal }))) throw stoppedError();
    await detectExternalStop(engine, { containerId, signal }, wait);
  });
}

/** Runs a command in the container. If it fails and the program has crashed, rejects with the reason `unwell`. */
export async function detectCrash<T>(
  engine: Engine,
  before: ContainerDetails,
  signal: AbortSignal,
  runCommand: () => Promise<T>,
): Promise<T> {
  const startedAt = performance.now();
  return runCommand().catch(async (error: unknown) => {
    if (!hasCode(error, 'failure')) throw error;
    const hasExited = async (): Promise<boolean> => {
      const current = await engine.findContainer(before.id);
      return current?.state === 'exited' || current?.state === 'restarting' || current?.startedAt !== before.startedAt;
    };
    // The engine kills a command whose container has exited.
    const wasKilled = error instanceof ZkdError && error.details['exitCode'] === KILLED_EXIT_CODE;
    const timeoutMs = wasKilled ? STATE_CHANGE.timeoutMs : EXIT_DELAY_MS;
    if (!(await waitUntil(hasExited, { ...STATE_CHANGE, timeoutMs }))) throw error;
    if (await findStop(engine, before.id, startedAt, signal)) throw stoppedError();
    throw new ZkdError('failure', 'it crashed during its --exec command', {
      cause: error,
      details: { reason: 'unwell' },
    });
  });
}

const stoppedError = (): ZkdError => new ZkdError('conflict', 'it was stopped', { details: { reason: 'not-running' } });

/** Finds the last attempt to stop the container since `startedAt`, which is a value of `performance.now()`. */
async function findStop(
  engine: Engine,
  containerId: string,
  startedAt: number,
  signal: AbortSignal,
): Promise<EngineEvent | undefined> {
  const waitedMs = Math.floor(performance.now() - startedAt);
  const nowMs = await engine.readClock();
  const period = { since: new Date(nowMs + 1 - waitedMs).toISOString(), until: new Date(nowMs).toISOString() };
  let stop: EngineEvent | undefined;
  for await (const event of engine.events({ labels: {}, signal, ...period })) {
    const { id, action, attributes } = event;
    const isStop = action === 'stop' || (action === 'kill' && STOP_SIGNALS.includes(attributes['signal'] ?? ''));
    if (id === containerId && isStop) stop = event;
  }
  return stop;
}
