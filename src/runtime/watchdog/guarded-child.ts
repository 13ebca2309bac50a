/** Starts a user's command that must not outlive zkd. */
import { ProcessTree } from '../process/process-tree.js';
import { startChild, type ChildOptions, type StartedChild } from '../process/run-child.js';
import { currentTimestamp } from '../timestamp.js';
import type { DeadlineRules } from './deadline.js';
import type { Watchdog } from './watchdog-client.js';

/** The time between SIGTERM and SIGKILL. */
export const STOP_GRACE_MS = 5000;
/** Without a lock, the command has no deadline. JSON cannot express an infinite time. */
const WITHOUT_DEADLINE: DeadlineRules = { validMs: Number.MAX_SAFE_INTEGER, graceMs: STOP_GRACE_MS };

export interface GuardedChild extends StartedChild {
  readonly tree: ProcessTree;
}

/** Starts a command. If zkd exits before the command, the watchdog stops the command and all that it has started. */
export function startGuardedChild(options: ChildOptions, watchdog: Watchdog): GuardedChild {
  const { hasOwnGroup = false } = options;
  const tree = new ProcessTree();
  watchdog.onFindings((findings) => tree.remember(findings));
  watchdog.send({
    kind: 'guard',
    target: { kind: 'process', hasOwnGroup, mark: tree.mark },
    rules: WITHOUT_DEADLINE,
    proof: currentTimestamp(),
  });
  if (!hasOwnGroup) tree.recordSharedGroup();
  const child = startChild({ ...options, env: tree.withMark(options.env) });
  const { pid } = child.process;
  if (pid !== undefined) {
    tree.setCommand({ pid, hasOwnGroup });
    watchdog.send({ kind: 'started', pid, sharedGroup: tree.sharedGroup });
  }
  const end = child.end.finally(() => watchdog.send({ kind: 'over' }));
  return { process: child.process, end, tree };
}
