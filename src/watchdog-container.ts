/** Lets the watchdog stop or kill a container. */
import { openEngine } from './engine/index.js';
import { loadLedContainers } from './recipes/index.js';
import type { ProcessTree } from './runtime/process/process-tree.js';
import type { WatchedTarget } from './runtime/watchdog/watchdog-messages.js';

/** Connects to the engine in advance, because there is no time for that at the deadline. */
export async function containerTarget(
  { id, engine: options }: WatchedTarget & { readonly kind: 'container' },
  tree: ProcessTree,
) {
  const [engine, { endLed }] = await Promise.all([openEngine(options), loadLedContainers()]);
  return {
    end: (graceMs: number): void => void engine.stopContainer(id, { timeoutMs: graceMs }).catch(() => undefined),
    kill: () => endLed(engine, id, tree),
  };
}
