/** Decides what a container can show about a new file. A canary is a container that tries the file for the others. */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import { hasCode, hasReason, messageOf } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { classifyReplica, type ReplicaState } from '../../serving/index.js';
import { backupPathOf, readWithBackup } from './backup.js';
import { versionOf } from './delivery-source.js';
import type { ContainerDelivery, FileFailure } from './container-delivery.js';
import type { Rejection } from './rejections.js';
import { isStranded } from './stranded.js';
import { findRecipient } from './recipient.js';

type Condition = ReplicaState['kind'];

export const conditionOf = (container: ContainerDetails | undefined): Condition =>
  classifyReplica(container, { crashLoop: 'giveUp' }).kind;

/** Whether a container is unhealthy, in a crash loop, or stranded. Its failure then says nothing about a new file. */
export const isBroken = (condition: Condition): boolean => condition === 'unhealthy' || condition === 'crashing';
export const isDown = (condition: Condition): boolean => condition === 'crashed' || condition === 'stopped';
export const isWorking = (condition: Condition): boolean => condition === 'ready' || condition === 'starting';

export interface Examination {
  readonly condition: Condition;
  /** Whether the container has received the content, according to the records. */
  readonly hasContent: boolean;
  /** Whether an interrupted delivery has left a file that it had not verified yet. */
  readonly isUnfinished: boolean;
  readonly isStranded?: boolean;
  /** The container, if it is working. Only then does a later failure say something about the file. */
  readonly working?: ContainerDetails;
}

export async function examine(
  engine: Engine,
  delivery: ContainerDelivery,
  lastRejection: Rejection | undefined,
): Promise<Examination> {
  const { paths, hasApplied } = delivery;
  const container = await findRecipient(engine, delivery);
  if (container && (await isStranded(engine, container, paths, lastRejection)))
    return { condition: 'crashing', hasContent: false, isUnfinished: true, isStranded: true };
  const condition = conditionOf(container);
  const hasContent = container !== undefined && hasApplied(container.id);
  if (!container || hasContent || isDown(condition)) return { condition, hasContent, isUnfinished: false };
  const results = await Promise.all(paths.map((path) => isUnverified(engine, container.id, path))).catch(
    ignoreError('The delivery reports why the file cannot be read', { fallback: [] }),
  );
  return {
    condition,
    hasContent,
    isUnfinished: results.some(Boolean),
    ...(isWorking(condition) && { working: container }),
  };
}

async function isUnverified(engine: Engine, containerId: string, path: string): Promise<boolean> {
  // A backup rarely exists, and looking for it is cheaper than reading both files.
  if (!(await engine.findFile(containerId, backupPathOf(path)))) return false;
  return (await readWithBackup(engine, containerId, path)).unproven.length > 0;
}

/** Returns the rejection for a failure, or undefined if the container might have failed with any file. */
export function rejectionOf(
  failure: FileFailure,
  { content, isOutOfService }: ContainerDelivery,
): Rejection | undefined {
  const { container, found, kind, error } = failure;
  const version = versionOf(content);
  const condition = conditionOf(container);
  const hadFile = found.some(({ unproven }) => unproven.includes(version));
  if (hasReason(error, 'no-agent')) return undefined;
  if (isBroken(condition) && !hadFile) return undefined;
  // A program that has just started may not accept commands yet.
  if (kind === 'notification' && (isOutOfService || condition === 'starting')) return undefined;
  // Without an earlier file, a slow start would otherwise leave the service without any.
  const isFirstStart = condition === 'starting' && found.every(({ backup }) => !backup);
  if (isFirstStart && hasCode(error, 'timeout')) return undefined;
  // The text and the output of a command may contain secrets.
  const cause = kind === 'notification' ? 'its --exec command, signal or restart failed' : messageOf(error);
  return createRejection(version, container, { kind, cause });
}

export function createRejection(
  version: string,
  container: ContainerDetails,
  { kind, cause }: Pick<Rejection, 'kind' | 'cause'>,
): Rejection {
  return {
    version,
    container: container.name,
    kind,
    cause,
    at: new Date().toISOString(),
    restarts: container.restarts,
  };
}
