/** Ties a detached agent to the managed ensemble for which it was started. */
import { findCurrentId } from '../../../cluster/index.js';
import type { Engine } from '../../../engine/index.js';
import { systemClock } from '../../../runtime/async/retry-until.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { DetachedAgent } from './agent-store.js';

const POLL_INTERVAL_MS = 2000;
/** A check takes several requests, so a single one can miss an ensemble whose parts are being replaced. */
const REQUIRED_MISSES = 2;

/** Returns whether the agent belongs to a managed ensemble that was removed with its data. */
export async function hasLostEnsemble(engine: Engine, { scope, ensembleId }: DetachedAgent): Promise<boolean> {
  if (scope.cluster === undefined || ensembleId === undefined) return false;
  return (await findCurrentId(engine, scope.cluster, ensembleId)) === undefined;
}

interface RemovalWait {
  readonly name: string;
  readonly id: string;
  readonly signal: AbortSignal;
  /** Called if a restore has given the ensemble another id. */
  readonly onNewId: (id: string) => void;
}

/** Resolves once the engine has confirmed that the ensemble was removed with its data. */
export async function waitForRemoval(engine: Engine, { name, id, signal, onNewId }: RemovalWait): Promise<void> {
  let knownId = id;
  let misses = 0;
  while (misses < REQUIRED_MISSES) {
    await systemClock.sleep(POLL_INTERVAL_MS, signal);
    const currentId = await findCurrentId(engine, name, knownId).catch(
      ignoreError('The ensemble may still exist', { fallback: knownId }),
    );
    misses = currentId === undefined ? misses + 1 : 0;
    if (currentId === undefined || currentId === knownId) continue;
    knownId = currentId;
    onNewId(currentId);
  }
}
