/** Decides which containers count for the result of a delivery. Stopped and removed instances may be left out. */
import {
  hasDeparted,
  hasFile,
  isServiceInstance,
  type ContainerUpdate,
  type DeliveryOutcome,
  type DeliveryRequest,
} from './container-update.js';

/** Whether a stopped instance did not get the file. That is not a failure as long as the service has running ones. */
function isSkipped(
  { isStopped, records, outcome, progress }: ContainerUpdate,
  all: readonly ContainerUpdate[],
): boolean {
  const hasFailedAsCanary = progress === 'failed';
  if (!isStopped || hasFailedAsCanary || hasFile(outcome)) return false;
  return isServiceInstance(records) && all.some((other) => !other.isStopped && !hasDeparted(other));
}

/** Whether an instance has no outcome, so that it cannot fail the delivery. */
const isLeftOut = (update: ContainerUpdate, all: readonly ContainerUpdate[]): boolean =>
  hasDeparted(update) || isSkipped(update, all);

function describeMiss(update: ContainerUpdate): string {
  if (hasDeparted(update)) return 'it was stopped or removed during the delivery';
  const { error } = update.outcome;
  return error
    ? `it is not running, and did not get the file: ${error.message}`
    : 'it is not running, and another container has failed first';
}

/** Returns the outcomes, and reports the instances that have none. */
export function selectOutcomes(updates: readonly ContainerUpdate[], { onMissed }: DeliveryRequest): DeliveryOutcome[] {
  const leftOut = updates.filter((update) => isLeftOut(update, updates));
  for (const update of leftOut)
    onMissed?.({ container: update.container, cause: describeMiss(update), isReplica: true });
  return updates.filter((update) => !leftOut.includes(update)).map(({ outcome }) => outcome);
}
