/** Signals a command together with its process group. */
import { isIdInUse } from './process-exit.js';
import type { ProcessTable } from './process-info.js';
import { processTable } from './process-table.js';
import { logIgnoredError } from '../ignore-error.js';

export interface CommandProcess {
  /** The process id of the command itself. */
  readonly pid: number;
  /**
   * Whether the command leads its own process group. Otherwise it shares the terminal's foreground group, which must
   * not be signalled.
   */
  readonly hasOwnGroup: boolean;
}

/**
 * Sends a signal to the command, and to its own process group if it has one. Returns true if the signal was sent or the
 * processes have already exited. Returns false if they are running but did not get the signal, usually because all of
 * them belong to another user.
 */
export function signalCommand(
  { pid, hasOwnGroup }: CommandProcess,
  signal: NodeJS.Signals | 0,
  platform: NodeJS.Platform = process.platform,
): boolean {
  // Windows has no process groups, and reports every group as ended.
  if (hasOwnGroup && platform === 'win32') return false;
  try {
    process.kill(hasOwnGroup ? -pid : pid, signal);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return true;
    // macOS reports EPERM for a group that has only zombies left.
    return hasOwnGroup && !isGroupAlive(pid);
  }
}

/** Whether a process group has a running member. A group that exists counts as running if the table cannot be read. */
export function isGroupAlive(group: number, table: ProcessTable = processTable()): boolean {
  if (!isIdInUse(-group)) return false;
  try {
    const members = table.list().filter((info) => info.group === group);
    // The table may hide the processes of other users.
    if (members.length === 0) return isIdInUse(-group);
    return members.some(({ hasEnded }) => !hasEnded);
  } catch (error) {
    logIgnoredError('Without the process table, a group that exists counts as running', error);
    return true;
  }
}
