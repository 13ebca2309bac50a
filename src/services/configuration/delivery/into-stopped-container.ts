/**
 * Delivers a file to a container that has exited or is in a crash loop, possibly because of its old file. The program
 * needs no notification, because it reads the file when it starts.
 */
import { restartHistoryOf, type ContainerDetails, type Engine } from '../../../engine/index.js';
import { hasReason, ZkdError } from '../../../errors.js';
import { CRASH_LOOP_RULES, isInCrashLoop } from '../../../runtime/crash-loop.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { removeBackups } from './backup.js';
import { versionOf } from './delivery-source.js';
import type { ContainerDelivery, ContainerOutcome } from './container-delivery.js';
import { compareFiles, deliverIntoContainer, listAsDelivered } from './into-container.js';
import { writeOrRestore } from './write-files.js';
import { findRecipient } from './recipient.js';

export const UNCHECKED = 'it was not running, so zkd has not checked that it works with the new file';

/** Whether the engine keeps restarting the container. It runs for a moment between two crashes. */
function isCrashLooping(container: ContainerDetails): boolean {
  if (container.state !== 'running' && container.state !== 'restarting') return false;
  return isInCrashLoop(restartHistoryOf(container), CRASH_LOOP_RULES.afterExit);
}

/**
 * Writes the files, and never starts a container that has exited. Unless `isTarget` is true, the container gets the
 * files only if it is in a crash loop. Otherwise the reason is `gone`.
 */
export async function deliverIntoStoppedContainer(
  engine: Engine,
  delivery: ContainerDelivery,
  isTarget: boolean,
): Promise<ContainerOutcome> {
  const container = await findRecipient(engine, delivery);
  if (!container || !(isTarget || isCrashLooping(container)))
    throw new ZkdError('failure', 'it was stopped or removed', { details: { reason: 'gone' } });
  if (container.state === 'running' && !isCrashLooping(container)) return deliverIntoContainer(engine, delivery);
  const { id: containerId } = container;
  const { found, desired, areFilesCurrent } = await compareFiles(engine, container, delivery);
  const version = versionOf(delivery.content);
  if (!areFilesCurrent) await writeOrRestore(engine, desired, { containerId, found, version });
  // If the container has exited during an attempt with this version, a rollout or a rollback would use that backup.
  const unfinishedPaths = found.filter(({ unproven }) => unproven.includes(version)).map(({ path }) => path);
  if (unfinishedPaths.length > 0) await removeBackups(engine, containerId, unfinishedPaths);
  if (areFilesCurrent && delivery.hasApplied(containerId)) return { containerId, isChanged: false, warning: undefined };
  await listAsDelivered(engine, container, delivery);
  const written = { containerId, isChanged: true, warning: UNCHECKED };
  const current = await engine.findContainer(containerId);
  // In a crash loop, the engine waits up to a minute before the next start.
  if (current?.state === 'restarting' && delivery.after.kind === 'restart')
    await engine.restartContainer(containerId, { timeoutMs: 0 });
  if (current?.state !== 'running') return written;
  // The program has just started, and may have read the old file.
  return deliverIntoContainer(engine, { ...delivery, isOutOfService: true, hasApplied: () => false }).catch(
    ignoreError('The program reads the file at its next start', {
      only: (error) => hasReason(error, 'gone'),
      fallback: written,
    }),
  );
}
