/** Checks whether a process that is not a child of this one has exited. */
import { pause } from '../async/pause.js';
import type { ProcessInfo, ProcessTable } from './process-info.js';
import { processTable } from './process-table.js';
import { logIgnoredError } from '../ignore-error.js';

const POLL_INTERVAL_MS = 200;

/** Waits until no process with this id is running, or until `signal` aborts. */
export async function waitForProcessExit(pid: number, signal: AbortSignal): Promise<void> {
  while (!signal.aborted && isAlive(pid)) await pause(POLL_INTERVAL_MS, signal);
}

/** Whether a process with this id is running. Zombies do not count, because many parents never reap their children. */
export const isAlive = (pid: number): boolean => isRunning({ pid, startedAt: null });

/**
 * Whether the process with this id and start time is running. If `startedAt` is null, any process with the id counts. A
 * process also counts as running if its id is in use but missing from the process table.
 */
export function isRunning(
  { pid, startedAt }: { readonly pid: number; readonly startedAt: string | null },
  table: ProcessTable = processTable(),
): boolean {
  if (!isIdInUse(pid)) return false;
  const info = tryFindProcess(pid, table);
  // The process may have exited since the first check.
  if (info === undefined) return isIdInUse(pid);
  return !info.hasEnded && (startedAt === null || startedAt === info.startedAt);
}

/** Returns the start time of this process for a later {@link isRunning}, or null if it cannot be read. */
export function readOwnStartTime(): string | null {
  return tryFindProcess(process.pid, processTable())?.startedAt ?? null;
}

/** Whether a process has this id, or a process group if the id is negative. Zombies count. */
export function isIdInUse(id: number): boolean {
  try {
    process.kill(id, 0);
    return true;
  } catch (error) {
    // The process exists but belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

function tryFindProcess(pid: number, table: ProcessTable): ProcessInfo | undefined {
  try {
    return table.find(pid);
  } catch (error) {
    logIgnoredError('Without the process table, a process id that is in use counts as running', error);
    return undefined;
  }
}
