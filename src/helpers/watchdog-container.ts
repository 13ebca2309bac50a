/** Lets the watchdog stop or kill a container. */
import { openEngine } from '../engine/index.js';
import { loadContainerWork } from '../services/recipes/index.js';
import type { ProcessTree } from '../runtime/process/process-tree.js';
import type { WatchedTarget } from '../runtime/watchdog/watchdog-messages.js';
import { waitAtMost } from '../runtime/async/wait-at-most.js';
import { ignoreError } from '../runtime/ignore-error.js';

/** A repeated kill is only a precaution, so it can wait for a busy engine to show whether the run is over. */
const REPEAT_CHECK_TIMEOUT_MS = 5000;
const REMOVAL_TIMEOUT_MS = 5000;

/**
 * Returns the functions that stop and kill the container. It connects to the engine in advance, because there is no
 * time to connect when the container has to be killed.
 */
export async function createContainerTarget(
  { id, term, engine: options }: WatchedTarget & { readonly kind: 'container' },
  tree: ProcessTree,
) {
  const [engine, { isRunOver, killLeaderWork }] = await Promise.all([openEngine(options), loadContainerWork()]);
  let isOver = false;
  let wasKilled = false;
  const remove = (): Promise<void> =>
    engine.removeContainer(id, { force: true, anonymousVolumes: true }).catch(ignoreError('The next job removes it'));
  return {
    end(graceMs: number): void {
      engine.stopContainer(id, { timeoutMs: graceMs }).catch(ignoreError('The container is killed at the deadline'));
    },
    /** Unless the kill is overdue, no other leader can have started the container, and there is no time to check. */
    async kill(isOverdue: boolean): Promise<void> {
      const timeoutMs = wasKilled ? REPEAT_CHECK_TIMEOUT_MS : undefined;
      if (isOverdue && !isOver && term !== undefined) isOver = await isRunOver(engine, id, term, timeoutMs);
      wasKilled = true;
      if (isOver) tree.kill();
      else await killLeaderWork(engine, id, tree);
      // The engine does not remove a container that has never started, and a suspended zkd could still start it.
      if (term === undefined) await waitAtMost(REMOVAL_TIMEOUT_MS, remove());
    },
  };
}
