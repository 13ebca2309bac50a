/** Takes a container out of service and stops it, as a step of a rollout. */
import { isUp, shutDownContainer } from '../../engine/index.js';
import { hasCode, messageOf } from '../../errors.js';
import { SERVICE_LABEL } from '../registry/index.js';
import { executeChange, type ChangeOptions } from '../../runtime/change.js';
import { findInstance, planDrain, POLL_INTERVAL_MS } from '../serving/index.js';
import type { DeploymentContext } from './context.js';
import { waitUntil } from '../../runtime/async/retry-until.js';

/** The options for a drain within a rollout, which is already being applied and needs no confirmation. */
const WITHIN_ROLLOUT: ChangeOptions = { dryRun: false, yes: true };

/**
 * Drains and stops a container. Connections that are still open after the timeout are closed, because some never end. A
 * container that is already stopped is not marked as replaced, so that a rollback does not start it. If
 * `beforeStop` rejects, the container stays drained and running.
 */
export async function drainAndStop(
  id: string,
  stopTimeoutMs: number | undefined,
  context: DeploymentContext,
  beforeStop?: () => Promise<void>,
): Promise<void> {
  const { engine } = context;
  const container = await engine.findContainer(id);
  if (!container || !isUp(container)) return;
  const hasFixedId = SERVICE_LABEL.id in container.labels;
  const fixedRecords = hasFixedId ? (await findInstance(id, context)).registrations : [];
  await drainForRemoval(id, context);
  await beforeStop?.();
  await shutDownContainer(container, context, stopTimeoutMs);
  for (const { path } of fixedRecords) await awaitRemoval(path, context);
}

/** Marks a container as replaced, and waits until it is idle. Connections that stay open cause only a warning. */
export async function drainForRemoval(id: string, context: DeploymentContext): Promise<void> {
  const drain = await planDrain(id, context, 'replaced');
  await executeChange(drain, WITHIN_ROLLOUT).catch((error: unknown) => {
    if (!hasCode(error, 'timeout')) throw error;
    context.observer.warn(`${messageOf(error)}; stopping it anyway`);
  });
}

/**
 * Waits until the old container's record is removed. With a fixed instance id, the new container needs the same path.
 * An agent that finds the path taken would not register the new container until its next resync.
 */
async function awaitRemoval(path: string, { session, signal, timeoutMs }: DeploymentContext): Promise<void> {
  const isRemoved = async (): Promise<boolean> => !(await session.exists(path));
  await waitUntil(isRemoved, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
}
