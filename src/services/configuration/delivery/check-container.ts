/** Checks whether one container works with its new file. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { hasReason } from '../../../errors.js';
import { effectiveHealth } from '../../registry/index.js';
import { awaitComeback, awaitReturn, confirmUnnotified, findExit, waitUntilHealthy } from '../../serving/index.js';
import { signalOf } from './after-delivery.js';
import type { FileWithBackup } from './backup.js';
import type { ContainerDelivery } from './container-delivery.js';

/**
 * Returns whether the container may be a job: it was selected by name, and gets its first file without a notification.
 * A file that zkd has not delivered may be a placeholder.
 */
export function mayFinish(
  { id, restartPolicy }: ContainerDetails,
  { after, isServiceInstance, earlierRecipients }: ContainerDelivery,
  found: readonly FileWithBackup[],
): boolean {
  const isFirstFile = !earlierRecipients?.includes(id) || found.every(({ backup }) => !backup);
  return isFirstFile && after.kind === 'nothing' && !isServiceInstance && ['no', 'on-failure'].includes(restartPolicy);
}

/**
 * Waits until the container is healthy, and returns its state at that time. `container` is its state at `startedAt`, a
 * value of `performance.now()` from before it got the file. A program may reload once by exiting with 0. Returns
 * undefined if it has finished instead, and {@link mayFinish} allows that.
 */
export async function checkContainer(
  engine: Engine,
  container: ContainerDetails,
  delivery: ContainerDelivery,
  { startedAt, found }: { readonly startedAt: number; readonly found: readonly FileWithBackup[] },
): Promise<ContainerDetails | undefined> {
  const { after, serving, isServiceInstance, isOutOfService } = delivery;
  try {
    return await awaitHealth(engine, container, delivery);
  } catch (error) {
    if (!hasReason(error, 'unwell') || after.kind === 'restart') throw error;
    const exit = await findExit(engine, container, signalOf(after), startedAt);
    if (typeof exit !== 'object' || exit.exitCode !== 0) throw error;
    if (mayFinish(container, delivery, found)) return undefined;
    const healthy = await awaitComeback(engine, container.id, { ...delivery, isUnnotified: after.kind === 'nothing' });
    if (serving && isServiceInstance && !isOutOfService) await awaitReturn(container.id, serving);
    return healthy;
  }
}

async function awaitHealth(
  engine: Engine,
  container: ContainerDetails,
  delivery: ContainerDelivery,
): Promise<ContainerDetails> {
  const { kind } = delivery.after;
  if (kind !== 'nothing') return waitUntilHealthy(engine, { container, wasRestarted: kind === 'restart' }, delivery);
  const health = effectiveHealth(container);
  if (health === 'healthy') return confirmUnnotified(engine, container, delivery);
  // The program needs some time to notice the file. If it is still starting, it may also be waiting for another one.
  const running = await waitUntilHealthy(engine, { container, wasRestarted: false, ignoresHealth: true }, delivery);
  const hasToRecover = delivery.isCanary && health === 'unhealthy';
  if (!hasToRecover) return running;
  return waitUntilHealthy(engine, { container, wasRestarted: false }, delivery);
}
