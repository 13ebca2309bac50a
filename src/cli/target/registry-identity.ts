/** Remembers which ZooKeeper a command is connected to. Other servers may have its addresses in the next session. */
import { hasCode } from '../../errors.js';
import { Lazy } from '../../runtime/async/lazy.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import type { SelectedRegistry } from '../../services/registry/index.js';

export class SessionIdentity {
  /** The latest result, which may be from an earlier session. */
  latest: SelectedRegistry | undefined;
  #current = new Lazy<SelectedRegistry>();

  /** Call this for each new session. */
  expire(): void {
    this.#current = new Lazy();
  }

  /** Calls `identify` once for each session. While the engine is unavailable, returns the latest result. */
  async read(identify: () => Promise<SelectedRegistry>): Promise<SelectedRegistry> {
    const only = (error: unknown): boolean => this.latest !== undefined && hasCode(error, 'engine-unavailable');
    const current = await this.#current.get(identify).catch(ignoreError('The next call tries again', { only }));
    this.latest = current ?? this.latest ?? {};
    return this.latest;
  }
}
