/** Work that runs while a lock is held: a command on this machine, or a container. */
import type { OtherUserProcess } from '../../runtime/process/other-user-processes.js';
import type { ProcessTree } from '../../runtime/process/process-tree.js';
import type { ChildExit } from '../../runtime/process/run-child.js';
import type { WatchedTarget } from '../../runtime/watchdog/watchdog-messages.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { Acquired } from './acquire.js';

export interface GuardedWork {
  /** What the watchdog ends if zkd cannot. */
  readonly target: WatchedTarget;
  /** The processes on this machine that are ended if the lock is lost. */
  readonly tree: ProcessTree;
  /** Called when the lock is certain, before the start. */
  prepare?(session: ZooKeeperSession, acquired: Acquired): Promise<void>;
  /** Undoes that, also if the work was not started. Never rejects. */
  cleanUp?(): Promise<void>;
  /**
   * Starts the work with environment variables that describe the lock. If the work cannot be started, `end` reports it,
   * or the promise rejects.
   */
  start(variables: Readonly<Record<string, string>>): Promise<StartedWork>;
}

export interface StartedWork {
  /** Process id of a command that was started. */
  readonly pid: number | undefined;
  /** Resolves when the work has ended. */
  readonly end: Promise<ChildExit>;
  /**
   * Sends a signal to the work. `isPassedOn`: this process received the signal, and the work may have received it too.
   * Returns false if this process has no permission to signal the work.
   */
  signal(name: NodeJS.Signals, options?: { readonly isPassedOn: boolean }): boolean;
  /** Kills the work and all processes it started, except those that {@link foreign} returns. */
  kill(): Promise<void>;
  /** Processes of the work that run as another user, so that this process cannot end them. */
  foreign(): readonly OtherUserProcess[];
  /** Whether processes started by the work are still running after its end. */
  leavesProcesses(): boolean;
}
