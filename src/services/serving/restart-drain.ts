/** Sets and removes the mark that drains an instance while zkd restarts it. Other drains are not affected. */
import type { ContainerSummary } from '../../engine/index.js';
import { hasCode, messageOf } from '../../errors.js';
import { changeRestartMark, isDrained } from '../registry/index.js';
import { stoppedError } from './container-exits.js';
import { waitUntilIdle, warnIfDrainIsIgnored } from './drain.js';
import { findInstance, findVisibleInstance, readVisibleMarks, type Instance, type ServingContext } from './instance.js';

/** Takes the instance out of service, and waits for its connections to close. */
export async function startRestartDrain({ container }: Instance, mark: string, context: ServingContext): Promise<void> {
  await drainWithMark(container, { mark, event: 'restart' }, context);
  // Somebody may have stopped the container during the drain. Fail then, because the restart would start it again.
  if ((await context.engine.findContainer(container.id))?.state !== 'running') throw stoppedError();
}

/** Sets the mark, and waits for the connections to close. If that fails, it warns that `event` may cost requests. */
export async function drainWithMark(
  { id: containerId, name }: Pick<ContainerSummary, 'id' | 'name'>,
  { mark, event }: { readonly mark: string; readonly event: 'restart' | 'stop' },
  context: ServingContext,
): Promise<void> {
  const { session, observer, drainedIds } = context;
  try {
    const instance = await findInstance(containerId, context);
    const { registrations, view } = instance;
    warnIfDrainIsIgnored(instance, context);
    // A request that fails may still have set the mark.
    drainedIds?.add(containerId);
    await changeRestartMark(session, view.engine.id, { containerId, registrations, mark, isSet: true });
    await waitUntilIdle(instance, context);
  } catch (error) {
    // Some connections never end, and some records cannot be changed. The command goes on anyway.
    if (!hasCode(error, 'timeout', 'refused', 'denied', 'not-found')) throw error;
    observer.warn(`${name}: requests may have failed during its ${event}: ${messageOf(error)}`);
  }
}

/** Removes the mark if it is set, and returns whether something else keeps the container drained. */
export async function endRestartDrain(containerId: string, mark: string, context: ServingContext): Promise<boolean> {
  const { engine, session, drainedIds } = context;
  const marks = await readVisibleMarks(context);
  let staysDrained = isDrained(marks, containerId);
  if (marks.has(mark)) {
    const { registrations = [] } = (await findVisibleInstance(containerId, context)) ?? {};
    const change = { containerId, registrations, mark, isSet: false };
    staysDrained = await changeRestartMark(session, (await engine.identify()).id, change);
  }
  drainedIds?.delete(containerId);
  return staysDrained;
}
