/** Finds the exit code of a container's previous run, which an inspection no longer shows after a restart. */
import { logIgnoredError } from '../runtime/ignore-error.js';
import type { ContainerSummary, Engine } from './engine.js';

/** Returns undefined if the engine no longer has the event. */
export async function findLastExitCode(
  engine: Engine,
  container: ContainerSummary,
  signal: AbortSignal,
): Promise<number | undefined> {
  let code: string | undefined;
  try {
    const period = { since: container.createdAt, until: new Date(await engine.readClock()).toISOString() };
    for await (const { id, action, attributes } of engine.events({ labels: {}, signal, ...period })) {
      if (id === container.id && action === 'die') code = attributes['exitCode'];
    }
  } catch (error) {
    logIgnoredError('The exit can be reported without its code', error);
  }
  return code === undefined ? undefined : Number(code);
}
