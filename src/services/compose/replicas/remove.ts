/** Removes containers of compose, and what the registry has about them. */
import { shutDownContainer, isUp, type ContainerSummary } from '../../../engine/index.js';
import { settleAll } from '../../../runtime/async/settle-all.js';
import { step } from '../../../runtime/step-observer.js';
import { moveDeliveryRecords } from '../../configuration/index.js';
import {
  drainForRemoval,
  removeWithScratchVolumes,
  withServiceLease,
  type DeploymentContext,
} from '../../deployment/index.js';
import { drainedContainerOf, removeMark } from '../../registry/index.js';
import { findVisibleInstance, readVisibleMarks } from '../../serving/index.js';
import type { ProjectService } from '../project/index.js';
import { isRegistered, leaseNameOf } from './state.js';
import { runStopHooks } from './stop-hooks.js';

/** Drains a container if it is running, and is an instance of this registry. */
export async function drainIfRegistered(id: string, context: DeploymentContext): Promise<void> {
  const container = await context.engine.findContainer(id);
  if (container?.state !== 'running' || !isRegistered(container)) return;
  if (await findVisibleInstance(id, context)) await drainForRemoval(id, context);
}

/** Drains, stops and removes containers concurrently. Their anonymous volumes stay, as they do with compose. */
export async function removeContainers(
  containers: readonly ContainerSummary[],
  context: DeploymentContext,
  hooks: ProjectService['stopHooks'] = [],
): Promise<void> {
  const { engine, session } = context;
  const remove = async ({ id, name }: ContainerSummary): Promise<void> => {
    await drainIfRegistered(id, context);
    const container = await engine.findContainer(id);
    if (container?.state === 'running') await runStopHooks(container, hooks, context);
    if (container && isUp(container)) await shutDownContainer(container, context);
    // The records go first, because a repeated command finds them only through the container.
    await moveDeliveryRecords(session, await engine.identify(), name, null);
    await removeWithScratchVolumes(id, engine);
  };
  await settleAll(containers.map((container) => step(context, `remove ${container.name}`, () => remove(container))));
}

/** Removes the drains of containers that no longer exist. */
export async function removeStaleMarks(context: DeploymentContext): Promise<void> {
  const { engine, session } = context;
  for (const mark of await readVisibleMarks(context)) {
    const id = drainedContainerOf(mark);
    if (id === undefined || (await engine.findContainer(id))) continue;
    await removeMark(session, (await engine.identify()).id, mark);
  }
}

/** Drains and removes the containers of a service that has left the file. */
export async function removeOrphan(containers: readonly ContainerSummary[], context: DeploymentContext): Promise<void> {
  const inspected = await Promise.all(containers.map(({ id }) => context.engine.findContainer(id)));
  const [name] = inspected.flatMap((container) => (container && leaseNameOf(container)) ?? []);
  if (name === undefined) return removeContainers(containers, context);
  await withServiceLease(name, context, async (leased) => {
    await removeContainers(containers, leased);
    await removeStaleMarks(leased);
  });
}
