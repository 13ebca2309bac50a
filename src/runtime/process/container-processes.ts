/** Finds and kills the processes of containers on this machine. This is needed when their engine does not respond. */
import { readdirSync, readFileSync } from 'node:fs';
import { logIgnoredError } from '../ignore-error.js';

/**
 * Kills the processes in a container's control group on this machine, and returns how many there were: 0 if the
 * container runs elsewhere.
 */
export function killContainerProcesses(id: string): number {
  const pids = listContainerProcesses(id);
  for (const pid of pids) {
    try {
      process.kill(pid, 'SIGKILL');
    } catch (error) {
      logIgnoredError('The process has already exited, or belongs to another user', error);
    }
  }
  return pids.length;
}

/**
 * Returns the ids of a container's processes on this machine. `id` must be the container's full id: engines name the
 * control group after it, and a shorter id could also match other containers.
 */
export function listContainerProcesses(id: string): number[] {
  if (!/^[0-9a-f]{64}$/.test(id)) return [];
  try {
    return readdirSync('/proc')
      .map(Number)
      .filter((pid) => Number.isInteger(pid) && isInContainer(pid, id));
  } catch (error) {
    logIgnoredError('Without /proc, no container runs directly on this machine', error);
    return [];
  }
}

function isInContainer(pid: number, id: string): boolean {
  try {
    return readFileSync(`/proc/${pid}/cgroup`, 'latin1').includes(id);
  } catch (error) {
    logIgnoredError('The process may have exited', error);
    return false;
  }
}
