/** Reads what the plan of a key rotation needs to know about the current keys. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { caGenerationsInUse } from '../model/rotation.js';
import { noSuchEnsemble, type ObservedEnsemble } from '../observe/observe.js';
import { loadKeys } from '../observe/security/keys.js';
import { isRotationUnfinished } from '../observe/security/rotation.js';
import { planRotation } from '../plan/plan-rotation.js';
import type { UpPlan } from '../plan/stages.js';
import type { UpRequest } from '../plan/up-request.js';
import type { UpContext } from './up-context.js';

/**
 * Returns the request, with `rotateKeys` cleared if a rotation is unfinished. A repeated command then finishes that
 * rotation instead of starting another.
 */
export async function checkRotation(
  request: UpRequest,
  observed: ObservedEnsemble,
  { engine }: UpContext,
): Promise<UpRequest> {
  const { name, record } = observed;
  if (!request.rotateKeys) return request;
  if (!record) throw noSuchEnsemble(name);
  if (!record.security)
    throw new ZkdError('refused', `Ensemble "${name}" is not secure, so it has no keys to rotate`, {
      suggestions: [cmd`zkd cluster up ${name} --secure`],
      details: { cluster: name },
    });
  return { ...request, rotateKeys: !(await isRotationUnfinished(engine, observed)) };
}

/**
 * Adds the steps of a key rotation to the plan, if one is requested or due. If the rotation replaces the CA, reads the
 * current CA to warn about incompatible clients.
 */
export async function withRotation(
  planned: UpPlan,
  request: UpRequest,
  observed: ObservedEnsemble,
  context: UpContext,
): Promise<UpPlan> {
  const { plan, hasNewCa } = planRotation(planned, request, observed);
  if (!hasNewCa) return plan;
  const warnings = await findPathLengthWarnings(observed, context);
  return { ...plan, warnings: [...plan.warnings, ...warnings] };
}

/** Returns a warning about the clients that cannot verify a chain through the current CA (docs/adr/0032). */
async function findPathLengthWarnings(observed: ObservedEnsemble, { engine }: UpContext): Promise<string[]> {
  const security = observed.record?.security;
  const keys = await loadKeys(engine, observed);
  if (!security || !keys || !caGenerationsInUse(security).has(keys.generation)) return [];
  const { limitsPathLength } = await import('../member/certificates.js');
  if (!limitsPathLength(keys.authority)) return [];
  return ["Unlike other clients, those that use Go's TLS library cannot connect until they have the new ca.pem"];
}
