/** Checks a request against the stored settings of an ensemble. */
import type { Engine } from '../../engine/index.js';
import { findMisreadValues, rejectMisreadValues } from '../model/custom-settings.js';
import { isSwitchedOn } from '../model/file-settings.js';
import type { ExplicitSettings } from '../model/settings.js';
import { readPreviousValues, toPreviousSet } from '../model/undo.js';
import { containersOf, observe, type ObservedEnsemble } from '../observe/observe.js';
import type { UpRequest } from '../plan/up-request.js';

/**
 * Rejects with `usage` if the request has a value that the server would misread. A value that the ensemble already has
 * passes, and so does one that undoes its last change.
 */
export async function rejectNewMisreadValues(
  { name, explicitSettings }: UpRequest,
  openEngine: () => Promise<Engine>,
): Promise<void> {
  if (findMisreadValues(explicitSettings).length === 0) return;
  const observed = await observe(await openEngine(), name, { isAdopting: true });
  rejectMisreadValues(explicitSettings, listStoredSettings(observed));
}

/** Returns the current settings of an ensemble, and the values of `--set` from before its last change. */
function listStoredSettings(observed: ObservedEnsemble): ExplicitSettings[] {
  const { record } = observed;
  if (!record) return [];
  const previous = containersOf(observed).map(({ container }) => ({
    set: toPreviousSet(readPreviousValues(container.labels, record)),
  }));
  return [record.settings, ...previous];
}

/** Returns whether an ensemble enforces quotas, or undefined if its settings are not known. */
export async function enforcesQuotas(engine: Engine, name: string): Promise<boolean | undefined> {
  const { record } = await observe(engine, name);
  return record && isSwitchedOn(record.settings, 'enforceQuota') === true;
}
