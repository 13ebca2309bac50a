/**
 * Gives a member the record's users, and changes nothing else. An unfinished change of the settings may be the reason
 * why another member does not start, so a lock-out must not spread it.
 */
import { isUp, type ContainerSpec } from '../../engine/index.js';
import { messageOf } from '../../errors.js';
import { writeUsers } from '../member/trust-store.js';
import { readRecord } from '../model/record.js';
import type { ObservedMember } from '../observe/observe.js';
import type { ApplyContext } from './apply-context.js';
import { stopImmediately } from './stop-container.js';

/** Returns the context in which the member's container is described with its own settings and the record's users. */
export function withOwnSettings(context: ApplyContext, { container }: ObservedMember): ApplyContext {
  const { plan } = context;
  const own = readRecord(container.labels);
  if (!own?.security || !plan.record.security) return context;
  // A new container always gets the newest keys, so its labels have to name these.
  const { users, keys } = plan.record.security;
  const security = { ...own.security, users, ...(keys && { keys }) };
  return { ...context, plan: { ...plan, record: { ...own, security } } };
}

/** Changes the users of a member that does not serve, so that it has them whenever and however it starts again. */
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
  // If somebody has started it in the meantime, it may have read the old file.
  if (wasUp || (current && isUp(current))) await engine.restartContainer(id, { timeoutMs: 0 });
}
