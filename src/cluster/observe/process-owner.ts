/** Names this process in a label, so that a later zkd can prove that it has ended. */
import { readFile, readlink } from 'node:fs/promises';
import { hostname } from 'node:os';
import { isUp, type Engine } from '../../engine/index.js';
import { isRunning, readOwnStartTime } from '../../runtime/process/process-exit.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface ProcessOwner {
  readonly version: number;
  readonly host: string;
  readonly isEngineHost: boolean;
  /** Linux's ids of this start of the machine, and of the namespace in which `pid` counts. Empty elsewhere. */
  readonly boot: string;
  readonly namespace: string;
  readonly pid: number;
  /** In the format of the machine's process table; null if it could not be read. */
  readonly startedAt: string | null;
  /** The container of this engine in which it runs. */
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

/** False in any doubt: for a process on another machine, and for a label that cannot be read. */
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
