/** The lease by which the rollouts, removals and single deliveries of a service take turns. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import { encodeName } from '../records/registry-paths.js';
import { acquireLease, type LeaderLease, type LeaseOptions } from './leader-lease.js';

export interface ServiceWork extends Pick<LeaseOptions, 'outageTimeoutMs'> {
  readonly engineId: string;
  readonly service: string;
  readonly work: 'rollout' | 'removal' | 'delivery';
}

export const serviceLeasePath = (engineId: string, service: string): string =>
  `/zkd/rollouts/${encodeName(engineId)}/${encodeName(service)}`;

/**
 * Waits for the lease, which ends with the session. Only a rollout has to wait for a delivery, because it copies the
 * delivered files.
 */
export function acquireServiceLease(
  session: ZooKeeperSession,
  { engineId, service, work, outageTimeoutMs }: ServiceWork,
  signal: AbortSignal,
  onWait: (holder: string) => void,
): Promise<LeaderLease> {
  return acquireLease(session, serviceLeasePath(engineId, service), signal, onWait, {
    outageTimeoutMs,
    details: { work },
    sharesWith: (other) => work !== 'rollout' && other['work'] === 'delivery',
  });
}
