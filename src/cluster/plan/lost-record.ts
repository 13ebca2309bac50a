/** Decides what happens to a secure ensemble whose record is lost, while its members' keys remain. */
import { ZkdError } from '../../errors.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { EnsembleRecord } from '../model/record.js';
import { FIRST_GENERATION, withKeyGeneration } from '../model/rotation.js';
import type { TlsStep } from '../model/security.js';
import type { ObservedEnsemble } from '../observe/observe.js';

/**
 * Makes the record secure again if the ensemble's TLS settings were lost, but its members still have keys. No member is
 * running, so this skips the stepwise conversion, which would open the plain ports. Pure.
 */
export function keepSecure(observed: ObservedEnsemble, step: TlsStep = 'only'): ObservedEnsemble {
  const { record, recordProblem, keyGeneration = FIRST_GENERATION } = observed;
  if (!record || recordProblem !== 'keys') return observed;
  const secure: EnsembleRecord = {
    ...record,
    settings: { ...record.settings, secure: true },
    security: { step, goal: step, engineNames: [], users: [] },
    revision: record.revision + 1,
  };
  return { ...observed, record: withKeyGeneration(secure, keyGeneration) };
}

export function lostSecureRecordError(name: string): ZkdError {
  const cause = 'the record of its settings and users is lost, so it would start without TLS';
  return new ZkdError('refused', `Ensemble "${name}" has TLS keys, but ${cause}`, {
    suggestions: [
      advice`To start it with TLS and without users: ${cmd`zkd cluster up ${name} --secure`}`,
      'Add the flags of all other settings that were changed after its creation',
    ],
    details: { cluster: name, reason: 'lost-record', override: '--secure' },
  });
}
