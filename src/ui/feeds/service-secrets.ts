/** Keeps the states of instances and delivered files true if they depend on secrets. */
import { addressOf, noteOf, stateOf } from '../../cli/render/services/registration.js';
import { readDeliveryStatus } from '../../services/configuration/index.js';
import type { Registration } from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { UiContext } from '../context.js';
import { isHidden, readAndRedact } from '../secret-filter.js';

type DeliveryStatus = Awaited<ReturnType<typeof readDeliveryStatus>>;

/** Adds the cells of `containers ls`. A hidden record reads as empty, which must not be reported as a damaged one. */
export async function withCells(registration: Registration, session: ZooKeeperSession, context: UiContext) {
  const isSecret = registration.problem !== null && (await isHidden(session, registration.path, context));
  const row = { ...registration, endpoint: addressOf(registration), state: stateOf(registration) };
  return isSecret ? { ...row, problem: null, note: 'hidden' } : { ...row, note: noteOf(registration) };
}

/** Removes the hashes, from which a short secret could be guessed, and the errors of templates, which may quote one. */
function redactDeliveries(status: DeliveryStatus): DeliveryStatus {
  const targets = status.targets.map((target) => ({
    ...target,
    wanted: null,
    applied: null,
    by: null,
    problem: target.wanted === null ? 'the file cannot be rendered' : target.problem,
  }));
  return { ...status, targets };
}

/** Reads the status of the delivered files. To know whether a file is current, its secrets have to be read. */
export function readDeliveries(
  session: ZooKeeperSession,
  localEngine: Parameters<typeof readDeliveryStatus>[1],
  context: Pick<UiContext, 'showsSecrets'> & { readonly signal: AbortSignal },
): Promise<DeliveryStatus> {
  const read = (revealing: ZooKeeperSession) => readDeliveryStatus(revealing, localEngine, context.signal);
  return readAndRedact(session, context, read, redactDeliveries);
}
