/** Waits for the task that the swarm creates after a service was started or changed. */
import { waitUntil } from '../../runtime/async/retry-until.js';
import type { SwarmHost } from './placement.js';
import { compareNewestFirst, findHostOf, isActive, isRunning } from './service-details.js';
import type { SwarmApi } from './swarm-api.js';
import type { SwarmService, SwarmTask } from './swarm-json.js';

export const POLL_INTERVAL_MS = 50;
/** How long to wait for a host to start or stop a container. After that, the caller's health checks find the cause. */
export const TASK_TIMEOUT_MS = 30_000;
/**
 * How long a task may be pending before it counts as stuck. Some delay is normal, because the previous container may
 * still hold the ports.
 */
const MAX_PENDING_MS = 5000;

interface Manager {
  readonly api: SwarmApi;
  hosts(): Promise<SwarmHost[]>;
}

/**
 * Waits until a task that is not among `oldTasks` runs or has exited. Rejects if the swarm cannot start it. A container
 * that exits immediately is not an error here: the caller checks its health.
 */
export async function waitForNewTask(
  manager: Manager,
  { ID, Spec }: SwarmService,
  oldTasks: readonly SwarmTask[],
  signal?: AbortSignal,
): Promise<void> {
  const oldIds = new Set(oldTasks.map((task) => task.ID));
  let isPulling = false;
  let pendingSince = performance.now();
  const isSettled = async (): Promise<boolean> => {
    const tasks = await manager.api.tasks([ID]);
    const [newest] = tasks.filter((task) => !oldIds.has(task.ID)).sort(compareNewestFirst);
    isPulling = newest !== undefined && isPullingImage(newest);
    if (!newest) return false;
    if (isPulling && signal?.aborted) return true;
    const hasActivePredecessor = tasks.some((task) => task !== newest && isActive(task));
    if (hasActivePredecessor) pendingSince = performance.now();
    const startError = findStartError(newest, pendingSince);
    if (startError) {
      const hostName = findHostOf(Spec, await manager.hosts())?.name ?? 'a host that has left the swarm';
      throw await manager.api.toApiError(`start container "${Spec.Name}" on ${hostName}`, startError);
    }
    return isRunning(newest) || !isActive(newest);
  };
  // A pull has no time limit, provided that the caller can abort the wait.
  const shouldWaitForPull = (): boolean => isPulling && signal?.aborted === false;
  do await waitUntil(isSettled, { timeoutMs: TASK_TIMEOUT_MS, intervalMs: POLL_INTERVAL_MS });
  while (shouldWaitForPull());
}

/** Returns the swarm's message if a task cannot start, for example because a process on the host uses its port. */
function findStartError({ Status: { State, Err } }: SwarmTask, pendingSince: number): string | undefined {
  const hasFailedToStart = State === 'rejected' || (State === 'failed' && /^starting container failed/.test(Err ?? ''));
  const isStuck = State === 'pending' && performance.now() - pendingSince > MAX_PENDING_MS;
  return hasFailedToStart || isStuck ? Err : undefined;
}

/**
 * Whether the host may be pulling the image, which happens while it prepares a task. An image that is given by its id
 * is never pulled.
 */
const isPullingImage = ({ Status, DesiredState, Spec }: SwarmTask): boolean =>
  Status.State === 'preparing' && DesiredState === 'running' && !Spec?.ContainerSpec?.Image.startsWith('sha256:');
