/**
 * Delivers a file to one container and notifies the container's program. If that fails, the old file is restored. A
 * program that was notified of the new file is then notified again. If zkd is killed meanwhile, the next delivery
 * completes the work. If the container is stopped or replaced, the delivery waits for it to run again and starts
 * over.
 */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { classifyContainer, describeContainerState, RUN_LABEL, runUnderLease } from '../../registry/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { retryUntil } from '../../../runtime/async/retry-until.js';
import { readWithBackup, isSameFile, type ContainerFile } from './backup.js';
import type {
  ContainerDelivery,
  ContainerOutcome,
  FileComparison,
  Ownership,
  OwnershipOverrides,
} from './container-delivery.js';
import { isGone, isRemoved, takeTurn, type Turn } from '../../serving/index.js';
import { addDeliveredPaths, type DeliveredPaths } from './delivered-paths.js';
import { versionOf } from './delivery-source.js';
import { chooseNewOwnership } from './file-ownership.js';
import { requireVisible } from './missing-folders.js';
import { replaceFiles } from './replace-files.js';
import { findRecipient } from './recipient.js';

const POLL_INTERVAL_MS = 100;

/**
 * Delivers the files to a container, and is safe to repeat. If the container fails with the new files, the reason is
 * `failed-with-file`, and the message says what has happened to them.
 */
export async function deliverIntoContainer(engine: Engine, delivery: ContainerDelivery): Promise<ContainerOutcome> {
  const { signal, isServiceInstance } = delivery;
  const timeoutMs = isServiceInstance ? 0 : delivery.timeoutMs;
  const attempt = async (): Promise<ContainerOutcome | undefined> => {
    const container = await findRecipient(engine, delivery);
    if (!container) return undefined;
    const hasCrashed = container.state === 'restarting' || (container.state === 'exited' && delivery.isStranded);
    const needsStart = hasCrashed && delivery.isCanary;
    if (container.state !== 'running' && !needsStart) return undefined;
    const adapted: ContainerDelivery = needsStart
      ? { ...delivery, after: { kind: 'restart' }, isOutOfService: true }
      : delivery;
    try {
      const delivered = await deliverToRunningContainer(engine, container, adapted);
      const listed = await listAsDelivered(engine, container, delivery);
      return { ...delivered, earlier: delivered.earlier && { ...delivered.earlier, listed } };
    } catch (error) {
      if (hasReason(error, 'failed-with-file')) throw error;
      // Somebody has stopped or removed the container. Another one may take over its name.
      if (isGone(error) || (await isRemoved(engine, container))) return undefined;
      throw error;
    }
  };
  const outcome = await retryUntil(attempt, { timeoutMs, intervalMs: POLL_INTERVAL_MS, signal });
  if (outcome) return outcome;
  const found = await findRecipient(engine, delivery);
  const problem = describeContainerState(classifyContainer(found));
  throw new ZkdError('failure', `${problem}, and it did not start again within ${formatDurationMs(timeoutMs)}`, {
    details: { reason: 'gone' },
  });
}

/** Lists the files for a rollout, which replaces only the containers of `containers run`. Returns the earlier list. */
export async function listAsDelivered(
  engine: Engine,
  { id, labels }: ContainerDetails,
  { paths, content, isServiceInstance }: ContainerDelivery,
): Promise<DeliveredPaths | undefined> {
  const ofService = isServiceInstance ? { version: versionOf(content), at: new Date().toISOString() } : null;
  return RUN_LABEL in labels ? addDeliveredPaths(engine, id, paths, ofService) : undefined;
}

/** Whether a delivery would leave the container as it is. Changes nothing. */
export async function isDelivered(engine: Engine, delivery: ContainerDelivery): Promise<boolean> {
  const container = await findRecipient(engine, delivery);
  if (!container) return false;
  return (await compareFiles(engine, container, delivery)).isDone;
}

export async function compareFiles(
  engine: Engine,
  container: ContainerDetails,
  { paths, content, owner, isSecret, hasApplied }: ContainerDelivery,
): Promise<FileComparison> {
  for (const path of paths) await requireVisible(engine, container, path);
  const found = await Promise.all(paths.map((path) => readWithBackup(engine, container.id, path)));
  const desired = await Promise.all(
    found.map(async ({ path, backup }) =>
      entryOf(path, content, backup ?? (await chooseNewOwnership(engine, container, { isSecret, owner })), owner),
    ),
  );
  const areFilesCurrent = found.every(({ current }, index) => isSameFile(current, desired[index]));
  const isUnfinished = found.some(({ unproven }) => unproven.length > 0);
  return {
    found,
    desired,
    areFilesCurrent,
    isUnfinished,
    isDone: areFilesCurrent && !isUnfinished && hasApplied(container.id),
  };
}

async function deliverToRunningContainer(
  engine: Engine,
  container: ContainerDetails,
  delivery: ContainerDelivery,
): Promise<ContainerOutcome> {
  const { after, paths, serving, isServiceInstance, isOutOfService } = delivery;
  const comparison = await compareFiles(engine, container, delivery);
  if (comparison.isDone) return { containerId: container.id, isChanged: false, warning: undefined };
  const update = (turn?: Turn): Promise<ContainerOutcome> =>
    replaceFiles(engine, container, { ...delivery, turn }, comparison);
  if (after.kind !== 'restart' || !serving) return runUnderLease(engine, update);
  return takeTurn(container, serving, { paths, isOutOfService: !isServiceInstance || isOutOfService }, update);
}

function entryOf(path: string, content: Buffer, defaults: Ownership, overrides: OwnershipOverrides): ContainerFile {
  return {
    path,
    content,
    mode: overrides.mode ?? defaults.mode,
    uid: overrides.uid ?? defaults.uid,
    gid: overrides.gid ?? defaults.gid,
  };
}
