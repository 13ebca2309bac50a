/** Takes a member's data away without destroying it: the files move to a volume of their own. */
import { isUp } from '../../engine/index.js';
import type { UpContext } from '../gather/up-context.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { formatSetAside, type SetAsidePlan } from '../plan/plan-set-aside.js';
import { ensureRecordSaved } from './save-record.js';
import { stopImmediately } from './stop-container.js';
import { placementOf } from '../placement/placement-of.js';

/** Afterwards the member has neither a container nor data volumes. Safe to repeat. */
export async function setAside(removal: SetAsidePlan, observed: ObservedEnsemble, context: UpContext): Promise<void> {
  const { engine, observer, signal } = context;
  const placement = placementOf(engine, observed.record?.settings);
  const step = formatSetAside(removal);
  const all = [...observed.members.values(), ...observed.orphans];
  const containers = all.filter(({ id }) => id === removal.id).map(({ container }) => container);
  observer.start(step);
  try {
    for (const container of containers) if (isUp(container)) await stopImmediately(engine, container, signal);
    await placement.preserveData(removal, observed);
    signal.throwIfAborted();
    await ensureRecordSaved(engine, observed);
    for (const { id } of containers) await engine.removeContainer(id, { force: true, anonymousVolumes: true });
    await placement.releaseVolumes(removal, observed.name);
  } catch (error) {
    observer.end(step, 'failed');
    throw error;
  }
  observer.end(step, 'done');
}
