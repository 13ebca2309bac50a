/** Removes a member's data without destroying it, by moving the files to a separate volume. */
import { isUp } from '../../engine/index.js';
import type { ActionContext } from '../../action-context.js';
import { containersOf, type ObservedEnsemble } from '../observe/observe.js';
import { formatSetAside, type SetAsidePlan } from '../plan/plan-set-aside.js';
import { ensureRecordSaved } from './save-record.js';
import { stopImmediately } from './stop-container.js';
import { placementOf } from '../placement/placement-of.js';
import { step } from '../../runtime/step-observer.js';

/** Sets the member's data aside, which leaves it without a container and data volumes. Safe to repeat. */
export async function setAside(
  removal: SetAsidePlan,
  observed: ObservedEnsemble,
  context: ActionContext,
): Promise<void> {
  const { engine, signal } = context;
  const placement = placementOf(engine, observed.record?.settings);
  const allMembers = containersOf(observed);
  const containers = allMembers.filter(({ id }) => id === removal.id).map(({ container }) => container);
  await step(context, formatSetAside(removal), async () => {
    for (const container of containers.filter(isUp)) await stopImmediately(engine, container, signal);
    await placement.preserveData(removal, observed);
    signal.throwIfAborted();
    await ensureRecordSaved(engine, observed);
    for (const { id } of containers) await engine.removeContainer(id, { force: true, anonymousVolumes: true });
    await placement.releaseVolumes(removal, observed.name);
  });
}
