/**
 * Finds stranded containers. Such a container has exited because of its very first file, which no rollback can remove,
 * and has no restart policy. It tries the next file, so that each bad version does not cost another container.
 */
import type { ContainerDetails, Engine } from '../../../engine/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { readWithBackup } from './backup.js';
import { findExitedTargets, type DeliveryTarget, type TargetSelector } from './delivery-targets.js';
import { selectOwnTargets } from './named-targets.js';
import type { DeliverySpec } from './plan-delivery.js';
import { readRejection, rejectionPath, type Rejection } from './rejections.js';
import type { LocalEngine } from '../../registry/replicas/index.js';

export async function isStranded(
  engine: Engine,
  { id, name, state, restartPolicy }: ContainerDetails,
  paths: readonly string[],
  rejection: Rejection | undefined,
): Promise<boolean> {
  if (state !== 'exited' || restartPolicy !== 'no' || rejection?.container !== name) return false;
  const files = await Promise.all(paths.map((path) => readWithBackup(engine, id, path)));
  return files.some(({ backup, unproven }) => !backup && unproven.includes(rejection.version));
}

export async function findStrandedTargets(
  session: ZooKeeperSession,
  { engine, view }: LocalEngine,
  { selector, roots, identify }: DeliverySpec,
): Promise<DeliveryTarget[]> {
  const stranded: DeliveryTarget[] = [];
  const selection =
    selector.kind === 'named' ? await selectOwnTargets(selector.targets, { engine, view }, identify) : undefined;
  const ownSelector: TargetSelector = selection ? { kind: 'named', targets: selection.own } : selector;
  for (const target of findExitedTargets(ownSelector, view)) {
    const path = rejectionPath({ ...target, engine: view.engine, registry: roots.registry });
    const rejection = await readRejection(session, path);
    const container = rejection?.container === target.container && (await engine.findContainer(target.container));
    if (container && (await isStranded(engine, container, [target.path], rejection))) stranded.push(target);
  }
  return stranded;
}
