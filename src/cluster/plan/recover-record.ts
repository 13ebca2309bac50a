/** Decides which record a command continues with if no container of the ensemble is left. */
import { ZkdError } from '../../errors.js';
import type { StepObserver } from '../../runtime/step-observer.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import type { EnsembleRecord } from '../model/record.js';
import { FIRST_GENERATION, withKeyGeneration } from '../model/rotation.js';
import type { TlsStep } from '../model/security.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { currentImage } from './plan-image.js';
import type { UpContext, UpRequest } from './up-request.js';

/** Pulls the image if the volumes cannot be read without it. Rejects with `refused` if TLS would be dropped. */
export async function recoverRecord(
  found: ObservedEnsemble,
  request: UpRequest,
  context: UpContext,
  observeAgain: () => Promise<ObservedEnsemble>,
): Promise<ObservedEnsemble> {
  const needsImage = found.recordProblem === 'no-image';
  if (needsImage && found.record) await currentImage(found.record, found, context, request);
  const observed = needsImage ? await observeAgain() : found;
  if (observed.recordProblem === 'keys' && !request.given.secure) throw lostSecureRecord(observed.name);
  warnOfRecordProblem(observed, context.observer);
  return keepSecure(observed, request.allowPlain ? 'both' : 'only');
}

/**
 * Makes the record secure again if only the members' keys show that it was. No member runs, so there is no conversion
 * in steps, which would open the plain ports. Pure.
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

export function warnOfRecordProblem({ name, recordProblem }: ObservedEnsemble, observer: StepObserver): void {
  if (recordProblem === 'no-image')
    observer.warn(
      `the settings of ensemble "${name}" cannot be read before an image is pulled, so the plan may differ`,
    );
  if (recordProblem === 'keys') {
    const addUser = cmd`zkd cluster user add NAME --cluster ${name} --out DIR`;
    observer.warn(
      advice`ensemble "${name}" stays secure, but its users and changed settings are lost. Add each user again: ${addUser}`,
    );
  }
}

function lostSecureRecord(name: string): ZkdError {
  const cause = 'the record of its settings and users is lost, so it would start without TLS';
  return new ZkdError('refused', `Ensemble "${name}" has TLS keys, but ${cause}`, {
    suggestions: [
      advice`To start it with TLS and without users: ${cmd`zkd cluster up ${name} --secure`}`,
      'Add the flags of all other settings that were changed after its creation',
    ],
    details: { cluster: name, reason: 'lost-record', override: '--secure' },
  });
}
