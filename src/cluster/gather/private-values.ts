/** Takes the secrets out of the requested settings, before they become a part of a plan or a record (ADR 40). */
import { randomBytes } from 'node:crypto';
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import {
  concealOldSecrets,
  concealSecrets,
  hasPrivateEntries,
  listEntries,
  listReferences,
  PRIVATE_ID_BYTES,
  revealSecrets,
  type ConcealedSettings,
  type PrivateReference,
  type PrivateValues,
} from '../model/private-values.js';
import type { ExplicitSettings } from '../model/settings.js';
import { containersOf, observe, type ObservedEnsemble } from '../observe/observe.js';
import { placementOf } from '../placement/placement-of.js';

/** Returns the values of the record's references, as far as a member or its volume still has them. */
export async function readPrivateValues(engine: Engine, observed: ObservedEnsemble): Promise<PrivateValues> {
  const { record } = observed;
  if (!record) return new Map();
  const containers = containersOf(observed).map(({ container }) => container.id);
  return placementOf(engine, record.settings).readPrivateValues(record, containers);
}

export const readPrivateValuesOf = async (engine: Engine, name: string): Promise<PrivateValues> =>
  readPrivateValues(engine, await observe(engine, name));

/**
 * Replaces each secret with a reference. A value that the ensemble already has keeps its form, so that repeating a
 * command changes nothing. Rejects with `usage` if the settings have a reference that is not one of this ensemble.
 */
export async function concealExplicitSettings(
  engine: Engine,
  explicit: ExplicitSettings,
  observed: ObservedEnsemble,
): Promise<ConcealedSettings<ExplicitSettings>> {
  if (!hasPrivateEntries(explicit)) return { settings: explicit, privateValues: new Map() };
  const settings = observed.record?.settings ?? {};
  const shown = concealOldSecrets(settings, observed.record?.ensemble ?? '');
  refuseUnknownReferences(listReferences(explicit), listReferences(shown.settings));
  // The output has references for the secrets that are stored as text, but a record must have their values.
  const requested = revealSecrets(explicit, shown.privateValues);
  const current = listReferences(settings);
  const values = await readPrivateValues(engine, observed);
  const stored = listEntries(settings);
  return concealSecrets(requested, ({ name, option }, position) => {
    const isStoredAsText = stored.some((entry) => entry.name === name && entry.option === option);
    if (isStoredAsText) return undefined;
    const reference = current.filter((candidate) => candidate.name === name)[position];
    const isUnchanged = reference !== undefined && values.get(reference.id) === option;
    return isUnchanged ? reference.id : randomBytes(PRIVATE_ID_BYTES).toString('hex');
  });
}

function refuseUnknownReferences(references: readonly PrivateReference[], current: readonly PrivateReference[]): void {
  const unknown = references.filter(({ id, name }) => !current.some((own) => own.id === id && own.name === name));
  if (unknown.length === 0) return;
  const names = unknown.map(({ name }) => name).join(', ');
  throw new ZkdError('usage', `These settings refer to secrets that the ensemble does not have: ${names}`, {
    suggestions: ['Run the same command with their real values'],
  });
}
