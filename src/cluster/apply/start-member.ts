/** Starts a member's container. */
import { setTimeout as sleep } from 'node:timers/promises';
import { hasReason } from '../../errors.js';
import { networkNames, type DesiredMember } from '../model/members.js';
import type { ApplyContext } from './apply-context.js';

const MAX_AMBIGUOUS_NETWORK_RETRIES = 10;
const RETRY_DELAY_MS = 100;

export async function startMember(
  id: string,
  member: DesiredMember,
  { engine, plan, observed, placement, signal, startGate }: ApplyContext,
): Promise<void> {
  await startGate?.(member.id);
  let isReconnected = false;
  for (let attempt = 0; ; attempt += 1) {
    try {
      await engine.startContainer(id, signal);
      return;
    } catch (error) {
      if (hasReason(error, 'port-taken')) {
        const conflict = { cause: error, existing: observed.record && plan.record };
        throw await placement.explainPortConflict(plan.record.settings.bind, member.port, conflict);
      }
      if (hasReason(error, 'network-ambiguous') && attempt < MAX_AMBIGUOUS_NETWORK_RETRIES) {
        // Another zkd process is about to remove its duplicate network.
        await sleep(RETRY_DELAY_MS);
        continue;
      }
      if (!hasReason(error, 'no-such-network') || isReconnected) throw error;
      // The network was removed while the container was stopped, and the engine still refers to the old id.
      isReconnected = true;
      await engine.connectNetwork(plan.network, id, networkNames(member, plan.record.settings));
    }
  }
}
