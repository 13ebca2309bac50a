/**
 * Lets only one process at a time deliver a file to a service. Otherwise each would try a new version in its own
 * containers, and together they would exceed `--max-unavailable`.
 */
import { ignoreError } from '../../../runtime/ignore-error.js';
import { joinPath, nodeName, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { acquireLease, releaseLease } from '../../registry/index.js';
import type { DeliveryRequest } from './container-rollout.js';
import type { DeliverySpec } from './plan-delivery.js';
import { rejectionPath } from './rejections.js';

const LEASES_PATH = '/zkd/config/deliveries';

interface LeaseContext extends Pick<DeliveryRequest, 'engine' | 'signal'> {
  readonly session: ZooKeeperSession;
  /** Called with a description of the process that this one has to wait for. */
  readonly onWait: (holder: string) => void;
}

export class DeliveryLease {
  /** Whether this process may still be in the queue, because ZooKeeper was unavailable. */
  isUnreleased = false;

  constructor(private readonly spec: DeliverySpec) {}

  /** Runs `work` once no other process is delivering the file. Containers that were selected by name need no lease. */
  async run<T>(
    { session, engine, signal, onWait }: LeaseContext,
    work: (hasWaited: boolean) => Promise<T>,
  ): Promise<T> {
    const { selector, roots } = this.spec;
    if (selector.kind !== 'service') return work(false);
    const file = rejectionPath({ ...selector, container: '', engine, registry: roots.registry });
    const base = joinPath(LEASES_PATH, nodeName(file));
    const release = async (): Promise<void> => {
      await releaseLease(session, base);
      this.isUnreleased = false;
    };
    if (this.isUnreleased) await release();
    this.isUnreleased = true;
    let hasWaited = false;
    try {
      await acquireLease(session, base, signal, (holder) => {
        hasWaited = true;
        onWait(holder);
      });
      return await work(hasWaited);
    } finally {
      await release().catch(ignoreError('The lease ends with the session, or before the next delivery'));
    }
  }
}
