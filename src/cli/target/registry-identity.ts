/** Remembers which ZooKeeper a command is connected to. Other servers may have its addresses in the next session. */
import type { Engine } from '../../engine/index.js';
import { hasCode } from '../../errors.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { RivalAccess, SelectedRegistry } from '../../services/registry/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { identifyTarget } from './find-ensemble.js';
import type { Targets } from './targets.js';

interface SessionAccess {
  readonly currentSession: () => ZooKeeperSession | undefined;
  /** Reaches another ZooKeeper that may own a balancer. */
  readonly rivals: RivalAccess;
}

export class SessionIdentity {
  /** The latest result, which may be from an earlier session. */
  latest: SelectedRegistry | undefined;
  readonly #targets: Targets;
  readonly #access: SessionAccess;
  #session: ZooKeeperSession | undefined;
  #current = new Lazy<SelectedRegistry>();

  constructor(targets: Targets, access: SessionAccess) {
    this.#targets = targets;
    this.#access = access;
  }

  /** Identifies the target once for each session. While the engine is unavailable, returns the latest result. */
  async read(engine: Engine): Promise<SelectedRegistry> {
    const session = this.#access.currentSession();
    if (session !== this.#session) this.#current = new Lazy();
    this.#session = session;
    const only = (error: unknown): boolean => this.latest !== undefined && hasCode(error, 'engine-unavailable');
    const identifying = this.#current.get(() => this.#identify(engine));
    const current = await identifying.catch(ignoreError('The next call tries again', { only }));
    this.latest = current ?? this.latest ?? {};
    return this.latest;
  }

  async #identify(engine: Engine): Promise<SelectedRegistry> {
    const identity = await identifyTarget(await this.#targets.first(), engine);
    return { ...identity, rivals: this.#access.rivals };
  }
}
