/** Lets the watchdog stop or kill a container. */
import { openEngine } from './engine/index.js';
import { loadContainerWork } from './services/recipes/index.js';
import type { ProcessTree } from './runtime/process/process-tree.js';
import type { WatchedTarget } from './runtime/watchdog/watchdog-messages.js';
import { ignoreError } from './runtime/ignore-error.js';

/**
 * Returns the functions that stop and kill the container. It connects to the engine in advance, because there is no
 * time to connect when the container has to be killed.
 */
export async function createContainerTarget(
  { id, engine: options }: WatchedTarget & { readonly kind: 'container' },
  tree: ProcessTree,
) {
  const [engine, { killLeaderWork }] = await Promise.all([openEngine(options), loadContainerWork()]);
  return {
    end(graceMs: number): void {
      engine.stopContainer(id, { timeoutMs: graceMs }).catch(ignoreError('The container is killed at the deadline'));
    },
    kill: () => killLeaderWork(engine, id, tree),
  };
}
