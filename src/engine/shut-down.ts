/** Stops a container whose program should get the chance to exit by itself. */
import type { ContainerSummary, Engine } from './engine.js';

/** Sends the stop signal, and kills the container after `timeoutMs`. The default is the container's own timeout. */
export async function shutDownContainer(
  engine: Engine,
  { id, state }: Pick<ContainerSummary, 'id' | 'state'>,
  timeoutMs?: number,
): Promise<void> {
  // Podman does not stop a paused container.
  if (state === 'paused') await engine.unpauseContainer(id);
  await engine.stopContainer(id, timeoutMs === undefined ? undefined : { timeoutMs });
}
