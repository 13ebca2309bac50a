/** Reads the members' files, to find members that have lost data and members whose data is only in memory. */
import type { Engine } from '../../engine/index.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { checkProgress } from '../health/checks/check-progress.js';
import { findEmptiedMembers } from '../health/checks/member-files.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { PROBE_TIMEOUT_MS, viewMembers, type EnsembleView } from '../health/view.js';
import { evaluateData, type DataCheck } from '../plan/unusable-data.js';
import { onlyInMemoryError } from '../plan/unsaved-guards.js';
import type { UpContext } from './up-context.js';

/**
 * Compares the members' files with how far the data is recorded to have advanced. Rejects with `refused` if no quorum
 * has all the data.
 */
export async function checkMemberData(
  observed: ObservedEnsemble,
  { engine, probe, signal }: Pick<UpContext, 'engine' | 'probe' | 'signal'>,
  { acceptDataLoss = false, mayCreate = false } = {},
): Promise<DataCheck> {
  const view = await viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const [running, emptied] = await Promise.all([
    checkProgress(engine, view),
    findEmptiedMembers(engine, view, mayCreate),
  ]);
  return evaluateData(observed, { view, running, emptied }, acceptDataLoss);
}

/** Rejects a rescue while data is only in memory, because a rescue restarts the remaining members. */
export async function refuseUnsavedRescue(engine: Engine, view: EnsembleView): Promise<void> {
  const { name } = view.observed;
  const ids = (await checkProgress(engine, view)).unsaved.map(({ id }) => id);
  if (ids.length === 0) return;
  throw onlyInMemoryError(name, ids, [
    'To copy the data to the other members without a restart:',
    cmd`zkd cluster up ${name} --accept-data-loss`,
  ]);
}
