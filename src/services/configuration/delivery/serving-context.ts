/** Adapts a delivery to `serving/`, which checks and drains its containers. */
import { withoutRepetitions, type StepObserver } from '../../../runtime/step-observer.js';
import type { Clients } from '../../registry/index.js';
import type { ServingContext } from '../../serving/index.js';
import type { DeliveryRequest } from './container-update.js';

/** A delivery prints one line for each container, so it shows only the warnings of the steps. */
export async function toServingContext(clients: Clients, request: DeliveryRequest): Promise<ServingContext> {
  const { roots, timeoutMs, isDefaultTimeout, signal } = request;
  const observer: StepObserver = {
    start: () => undefined,
    end: () => undefined,
    update: () => undefined,
    warn: withoutRepetitions(request.onWarning),
  };
  // A container that was selected by its name or id may belong to any ZooKeeper.
  const isForService = request.targets.some(({ service }) => service !== null);
  const identity = isForService ? await request.identify() : undefined;
  const root = roots.registry;
  const healthRules = { timeoutMs, isDefaultTimeout, isUnnotified: request.after.kind === 'nothing' };
  return { ...identity, ...clients, ...healthRules, root, signal, observer, drainedIds: new Set() };
}
