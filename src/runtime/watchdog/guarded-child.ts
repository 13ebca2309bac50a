/** Starts a user's command that must not outlive zkd. */
import { waitUntil } from '../async/retry-until.js';
import { ProcessTree } from '../process/process-tree.js';
import { startChild, type ChildOptions, type StartedChild } from '../process/run-child.js';
import { currentTimestamp } from '../timestamp.js';
import { withoutDeadline } from './deadline.js';
import type { Watchdog } from './watchdog-client.js';

/** The time between SIGTERM and SIGKILL. */
export const STOP_GRACE_MS = 5000;

const POLL_INTERVAL_MS = 100;

export interface GuardedChildOptions extends ChildOptions {
  /** Returns whether the job was cancelled. If the command then fails, what it has started must end, too. */
  readonly isCancelled?: () => boolean;
}

export interface GuardedChild extends StartedChild {
  readonly tree: ProcessTree;
}

/** Starts a command. If zkd exits before the command, the watchdog stops the command and all that it has started. */
export function startGuardedChild(options: GuardedChildOptions, watchdog: Watchdog): GuardedChild {
  const { hasOwnGroup = false } = options;
  const tree = new ProcessTree();
  watchdog.onFindings((findings) => tree.remember(findings));
  watchdog.send({
    kind: 'guard',
    target: { kind: 'process', hasOwnGroup, mark: tree.mark },
    rules: withoutDeadline(STOP_GRACE_MS),
    proof: currentTimestamp(),
  });
  if (!hasOwnGroup) tree.recordSharedGroup();
  const child = startChild({ ...options, env: tree.withMark(options.env) });
  const { pid } = child.process;
  if (pid !== undefined) {
    tree.setCommand({ pid, hasOwnGroup });
    watchdog.send({ kind: 'started', pid, sharedGroup: tree.sharedGroup });
  }
  const end = child.end
    .then(async (exit) => {
      if (exit.exitCode !== 0 && options.isCancelled?.() === true) await stopRemaining(tree, hasOwnGroup);
      return exit;
    })
    .finally(() => watchdog.send({ kind: 'over' }));
  return { process: child.process, end, tree };
}

/** Stops the processes that have outlived the command. A shell exits at a signal, without waiting for its children. */
async function stopRemaining(tree: ProcessTree, hasOwnGroup: boolean): Promise<void> {
  // The command's own group has already got the signal, and a second one could interrupt its clean-up.
  if (!hasOwnGroup) tree.terminate();
  const haveEnded = await waitUntil(() => tree.list().length === 0, {
    timeoutMs: STOP_GRACE_MS,
    intervalMs: POLL_INTERVAL_MS,
  });
  if (!haveEnded) tree.kill();
}
