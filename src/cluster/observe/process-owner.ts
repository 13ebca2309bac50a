/** Identifies the current process in a label, so that a later zkd process can check whether this one has exited. */
import { isUp, type Engine } from '../../engine/index.js';
import { isRunning, readOwnStartTime } from '../../runtime/process/process-exit.js';
import { readProcessSpace, type ProcessSpace } from '../../runtime/process/process-space.js';

export interface ProcessOwner extends ProcessSpace {
  readonly version: number;
  readonly isEngineHost: boolean;
  readonly pid: number;
  /** The start time in the format of the machine's process table, or null if it could not be read. */
  readonly startedAt: string | null;
  /** The container in which the process runs, if it is on this engine. */
  readonly container: string | null;
}

export async function describeCurrentProcess(engine: Engine): Promise<ProcessOwner> {
  const [{ host, boot, namespace }, ownContainer, { name }] = await Promise.all([
    readProcessSpace(),
    engine.findOwnContainer(),
    engine.identify(),
  ]);
  return {
    version: 1,
    host,
    isEngineHost: engine.endpoint.remoteHost === null && name === host,
    boot,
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
  if (isInSameSpace(owner, self)) return !isRunning(owner);
  if (owner.container) return !isUp((await engine.findContainer(owner.container)) ?? { state: 'exited' });
  return [owner, self].every(({ isEngineHost, boot }) => isEngineHost && boot !== '') && owner.boot !== self.boot;
}

/** Returns whether the process in a label is certainly running. Returns false if zkd cannot know. */
export function isCertainlyRunning(label: string, self: ProcessOwner): boolean {
  const owner = parseOwner(label);
  return owner?.version === self.version && isInSameSpace(owner, self) && isRunning(owner);
}

const isInSameSpace = (a: ProcessSpace, b: ProcessSpace): boolean =>
  a.host === b.host && a.boot === b.boot && a.namespace === b.namespace;

function parseOwner(label: string): ProcessOwner | undefined {
  try {
    const owner = JSON.parse(label) as ProcessOwner;
    return Number.isInteger(owner.pid) ? owner : undefined;
  } catch {
    return undefined;
  }
}
