/** Stops a member's container in any state. */
import type { ContainerSummary, Engine } from '../../engine/index.js';
import { unlessAborted } from '../../runtime/process/interruption.js';

/** How long a server may take to close its log before the engine kills it. */
const STOP_TIMEOUT_MS = 10_000;

/**
 * Stops the container gracefully; safe to repeat. If `signal` aborts, the call rejects with the signal's reason, but
 * the engine still stops the container.
 */
export function stopContainer(engine: Engine, container: ContainerSummary, signal: AbortSignal): Promise<void> {
  return stopWithTimeout(engine, container, STOP_TIMEOUT_MS, signal);
}

/**
 * Stops the container like {@link stopContainer}, but kills the server at once. This is for containers that will be
 * removed or restarted. It is safe, because a server does nothing on exit and acknowledged writes are on disk. It saves
 * the 300 ms that Java waits for its network threads.
 */
export function stopImmediately(engine: Engine, container: ContainerSummary, signal: AbortSignal): Promise<void> {
  return stopWithTimeout(engine, container, 0, signal);
}

async function stopWithTimeout(
  engine: Engine,
  { id, state }: ContainerSummary,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<void> {
  // The engine cannot stop a paused container gracefully.
  if (state === 'paused') await engine.unpauseContainer(id);
  await unlessAborted(engine.stopContainer(id, { timeoutMs }), signal);
}
