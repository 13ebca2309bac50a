/** The interface through which a delivery drains an instance while it restarts. `deployment` implements it. */
import type { Engine } from '../../../engine/index.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { HealthTimeout } from '../../registry/index.js';

export interface RestartDrain {
  /** Takes the instance out of service, and waits for its connections to close. */
  drain(): Promise<void>;
  /**
   * Puts the instance back into service, and waits until it gets requests. This also ends a drain that an interrupted
   * run of the same delivery has left behind. Does nothing if this delivery has not drained the instance.
   */
  undrain(): Promise<void>;
  /** Ends the drain like `undrain`, but does not wait for requests. */
  release(): Promise<void>;
  /** Whether this object has started a drain, and has not ended it. */
  readonly isActive: boolean;
  /** Warnings for the user. */
  readonly warnings: ReadonlySet<string>;
}

export interface RestartDrainRequest extends HealthTimeout {
  readonly engine: Engine;
  readonly engineId: string;
  readonly session: ZooKeeperSession;
  /** The root of the registry. */
  readonly root: string;
  readonly containerId: string;
  /** The paths of the delivered files, which distinguish this delivery's drain from those of other deliveries. */
  readonly paths: readonly string[];
  /** The timeout for each wait. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}
