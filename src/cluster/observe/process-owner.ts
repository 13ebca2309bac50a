/** Identifies the current process in a label, so that a later zkd process can check whether this one has exited. */
import { readFile, readlink } from 'node:fs/promises';
import { hostname } from 'node:os';
import { isUp, type Engine } from '../../engine/index.js';
import { isRunning, readOwnStartTime } from '../../runtime/process/process-exit.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface ProcessOwner {
  readonly version: number;
  readonly host: string;
  readonly isEngineHost: boolean;
  /** The Linux boot id and PID namespace. Both are empty on other systems. */
  readonly boot: string;
  readonly namespace: string;
  readonly pid: number;
  /** The start time in the format of the machine's process table, or null if it could not be read. */
  readonly startedAt: string | null;
  /** The container in which the process runs, if it is on this engine. */
  readonly container: string | null;
}

export async function describeCurrentProcess(engine: Engine): Promise<ProcessOwner> {
  const [boot, namespace, ownContainer, { name }] = await Promise.all([
    readFile('/proc/sys/kernel/random/boot_id', 'utf8').catch(
      ignoreError('Only Linux has a boot id', { fallback: '' }),
    ),
    readlink('/proc/self/ns/pid').catch(ignoreError('Only Linux has PID namespaces', { fallback: '' })),
    engine.findOwnContainer(),
    engine.identify(),
  ]);
  const host = hostname();
  return {
    version: 1,
    host,
    isEngineHost: engine.endpoint.remoteHost === null && name === host,
    boot: boot.trim(),
    namespace,
    pid: process.pid,
    startedAt: readOwnStartTime(),
    container: ownContainer?.id ?? null,
  };
}

/**
 * Returns whether the process in a label has certainly exited. Returns false if zkd cannot know, because the process is
 * on another machine or the label is invalid.
 */
export async function isCertainlyDead(label: string, self: ProcessOwner, engine: Engine): Promise<boolean> {
  const owner = parseOwner(label);
  if (owner?.version !== self.version) return false;
  if (owner.host === self.host && owner.boot === self.boot && owner.namespace === self.namespace)
    return !isRunning(owner);
  if (owner.container) return !isUp((await engine.findContainer(owner.container)) ?? { state: 'exited' });
  return [owner, self].every(({ isEngineHost, boot }) => isEngineHost && boot !== '') && owner.boot !== self.boot;
}

function parseOwner(label: string): ProcessOwner | undefined {
  try {
    const owner = JSON.parse(label) as ProcessOwner;
    return Number.isInteger(owner.pid) ? owner : undefined;
  } catch {
    return undefined;
  }
}
