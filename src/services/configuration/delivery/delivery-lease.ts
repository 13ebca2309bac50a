/**
 * Lets only one process at a time deliver a file to a service. Otherwise each would try a new version in its own
 * containers, and together they would exceed `--max-unavailable`.
 */
import type { Engine } from '../../../engine/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { joinPath, nodeName, type ZooKeeperSession } from '../../../zookeeper/index.js';
import {
  acquireLease,
  bindToLease,
  isNextLease,
  releaseLease,
  runUnderLease,
  type Clients,
  type LeaderLease,
  type LeaseOptions,
} from '../../registry/index.js';
import type { DeliveryRequest } from './container-update.js';
import type { DeliverySpec } from './plan-delivery.js';
import { rejectionPath } from './rejections.js';

const LEASES_PATH = '/zkd/config/deliveries';

interface LeaseContext extends Pick<DeliveryRequest, 'engine' | 'signal'>, Pick<LeaseOptions, 'outageTimeoutMs'> {
  readonly session: ZooKeeperSession;
  /** Called with a sentence about the process that this one has to wait for. */
  readonly onWait: (message: string) => void;
  /** Called with a warning if the delivery has to wait for ZooKeeper. */
  readonly onDelay: (warning: string) => void;
}

/** The engine and the session for a delivery. The engine changes containers only while this process has the lease. */
export interface Turn extends Clients {
  /** Whether this turn directly follows this process's last one. If not, another may have delivered newer content. */
  readonly isConsecutive: boolean;
}

export class DeliveryLease {
  /** Whether this process may still be in the queue, because ZooKeeper was unavailable. */
  isUnreleased = false;
  #lastSession: ZooKeeperSession | undefined;
  #lastLease: LeaderLease | undefined;

  constructor(
    private readonly spec: DeliverySpec,
    private readonly engine: Engine,
  ) {}

  /** Runs `work` once no other process is delivering the file. Containers that were selected by name need no lease. */
  async run<T>(context: LeaseContext, work: (turn: Turn) => Promise<T>): Promise<T> {
    const { session, engine, signal, onWait, onDelay, outageTimeoutMs } = context;
    const { selector, roots, timeoutMs } = this.spec;
    const clients = { engine: this.engine, session };
    const isSameSession = session === this.#lastSession;
    this.#lastSession = session;
    if (selector.kind !== 'service') return work({ ...clients, isConsecutive: isSameSession });
    const file = rejectionPath({ ...selector, container: '', engine, registry: roots.registry });
    const base = joinPath(LEASES_PATH, nodeName(file));
    const release = async (): Promise<void> => {
      await releaseLease(session, base);
      this.isUnreleased = false;
    };
    if (this.isUnreleased) await release();
    this.isUnreleased = true;
    try {
      const announceWait = (holder: string): void => onWait(`Waiting for another delivery of this file: ${holder}`);
      const lease = await acquireLease(session, base, signal, announceWait, { outageTimeoutMs });
      const isConsecutive = this.#lastLease !== undefined && isNextLease(this.#lastLease, lease);
      this.#lastLease = lease;
      const leased = bindToLease(clients, lease, { timeoutMs, signal, onDelay });
      return await runUnderLease(leased.engine, () => work({ ...leased, isConsecutive }));
    } finally {
      await release().catch(ignoreError('The lease ends with the session, or before the next delivery'));
    }
  }
}
