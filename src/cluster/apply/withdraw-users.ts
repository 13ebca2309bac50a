/**
 * Updates a member's users to match the record, and changes nothing else. An unfinished change to the settings may be
 * the reason why another member does not start, so removing a user must not apply that change to more members.
 */
import { isUp, type ContainerSpec } from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { writeUsers } from '../member/trust-store.js';
import { readRecord } from '../model/record.js';
import type { ObservedMember } from '../observe/observe.js';
import type { ApplyContext } from './apply-context.js';
import { stopImmediately } from './stop-container.js';

/** Returns a context whose record combines the member's own settings with the ensemble's current users. */
export function withOwnSettings(context: ApplyContext, { container }: ObservedMember): ApplyContext {
  const { plan } = context;
  const ownRecord = readRecord(container.labels);
  if (!ownRecord?.security || !plan.record.security) return context;
  // A new container always gets the newest keys, so its labels have to refer to them.
  const { users, keys } = plan.record.security;
  const security = { ...ownRecord.security, users, ...(keys && { keys }) };
  return { ...context, plan: { ...plan, record: { ...ownRecord, security } } };
}

/**
 * Updates the users of a member that is not serving clients. The update takes effect at the member's next startup, no
 * matter who starts it.
 */
export async function withdrawUsers(old: ObservedMember, spec: ContainerSpec, context: ApplyContext): Promise<void> {
  const { engine, placement, plan, observer, signal } = context;
  const { id } = old.container;
  if (placement.changeInPlace) {
    // This fails if the new container does not start. The caller checks afterwards which users the service has.
    return placement.changeInPlace(id, spec, signal).catch((error: unknown) => {
      if (signal.aborted) throw error;
      observer.warn(`member ${old.id}: ${messageOf(error)}`);
    });
  }
  const wasUp = isUp(old.container);
  const container = (await engine.findContainer(id)) ?? old.container;
  await stopImmediately(engine, container, signal);
  await writeUsers(engine, id, plan.record.security?.users ?? []);
  const current = await engine.findContainer(id);
  // If someone has started the member in the meantime, it may have read the old file.
  if (wasUp || (current && isUp(current))) await engine.restartContainer(id, { timeoutMs: 0 });
}
