/** Keeps a restart from draining the last serving replica while another command holds the others out of service. */
import { composeServiceOf, zkdComposeUp, type Labels } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { waitUntil } from '../../runtime/async/retry-until.js';
import { advice, cmd, type Advice } from '../../runtime/text/suggestion.js';
import { hasAnnouncedRestart, listRegistrations, RUN_LABEL, type Marks } from '../registry/index.js';
import { releaseAbandonedDrains } from './abandoned-drains.js';
import {
  belongsTo,
  findVisibleInstance,
  POLL_INTERVAL_MS,
  readBalancerStates,
  readVisibleMarks,
  type Instance,
  type ServingContext,
} from './instance.js';

/** Only a rollout may touch such a container, because it knows whether the replacement may run beside it. */
export const isBeingReplaced = (marks: Marks, containerId: string): boolean => marks.has(`replaced-${containerId}`);
export const BEING_REPLACED = 'a rollout has started to replace it';

/** Returns how to finish the replacement of a container with these labels. */
export function adviseOnRollout(service: string, labels: Labels): Advice {
  const ofCompose = RUN_LABEL in labels ? undefined : composeServiceOf(labels);
  if (ofCompose) return advice`Finish the interrupted update: ${zkdComposeUp(ofCompose)}`;
  return advice`Repeat the interrupted rollout, or put its old container back into service: ${cmd`zkd containers rollout ${service}`}`;
}

/**
 * Resolves when the instance may be drained. If it is the last one that serves, this waits for the restarts of other
 * commands, and rejects with `refused` if a rollout has taken another replica out of service.
 */
export async function protectLastReplica(instance: Instance, context: ServingContext): Promise<void> {
  const { session, signal, timeoutMs } = context;
  const { name } = instance.container;
  let other = '';
  const mayDrain = async (): Promise<boolean> => {
    // Another command may have been killed since this one has started.
    await releaseAbandonedDrains(instance.services, context);
    const marks = await readVisibleMarks(context);
    const held = await findHeldSiblings(instance, marks, context);
    if (held.length === 0 || !(await isLastServing(instance, context))) return true;
    const replaced = held.find(({ container }) => isBeingReplaced(marks, container.id));
    if (replaced) throw unfinishedRolloutError(name, replaced);
    other = held.map(({ container }) => container.name).join(', ');
    return false;
  };
  // If the other command was killed, its announcement lasts until its session expires.
  const limit = { timeoutMs: timeoutMs + session.timeoutMs, intervalMs: POLL_INTERVAL_MS, signal };
  if (await waitUntil(mayDrain, limit)) return;
  const message = `"${name}" was not restarted: it is the last serving replica, and another zkd command is still restarting ${other}`;
  throw new ZkdError('timeout', message, { details: { container: name } });
}

async function findHeldSiblings(instance: Instance, marks: Marks, context: ServingContext): Promise<Instance[]> {
  const held = instance.view.containers.filter(
    ({ id }) =>
      id !== instance.container.id && (isBeingReplaced(marks, id) || hasAnnouncedRestart(marks, id, context.session)),
  );
  const siblings = await Promise.all(held.map(({ id }) => findVisibleInstance(id, context)));
  return siblings.filter((sibling) => sibling !== undefined).filter((sibling) => belongsTo(sibling, instance.services));
}

async function isLastServing(instance: Instance, context: ServingContext): Promise<boolean> {
  const { session, root } = context;
  const states = await readBalancerStates(instance, context);
  if (states.some(({ isLastServer }) => isLastServer)) return true;
  const { registrations } = await listRegistrations(session, { root }, Promise.resolve(undefined));
  return instance.services.some((service) => {
    const usable = registrations.filter((registration) => registration.service === service && registration.usable);
    return usable.length > 0 && usable.every(({ container }) => container?.id === instance.container.id);
  });
}

function unfinishedRolloutError(name: string, { container, services: [service = ''] }: Instance): ZkdError {
  const cause = `an unfinished rollout of "${service}" has taken ${container.name} out of service`;
  return new ZkdError('refused', `"${name}" was not restarted: it is the last serving replica, because ${cause}`, {
    suggestions: [adviseOnRollout(service, container.labels)],
    details: { reason: 'unfinished-rollout', container: name, service },
  });
}
