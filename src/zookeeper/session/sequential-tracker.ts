/**
 * Tracks which requests created which ephemeral sequential nodes of a session. This is needed to find the node of a
 * request whose reply was lost.
 */
import type { OwnSequentials } from './write-lookups.js';

export class SequentialTracker {
  readonly #claimedPaths = new Set<string>();
  readonly #inFlight = new Map<string, number>();

  /** Returns what a pending request with this name needs to know about the session's other requests. */
  forRequest(name: string): OwnSequentials {
    return {
      isClaimed: (path) => this.#claimedPaths.has(path),
      isOnlyPending: () => this.#inFlight.get(name) === 1,
    };
  }

  /** Calls `create` and remembers the path that it returns. */
  async track(name: string, create: () => Promise<string>): Promise<string> {
    this.#inFlight.set(name, (this.#inFlight.get(name) ?? 0) + 1);
    try {
      const path = await create();
      this.#claimedPaths.add(path);
      return path;
    } finally {
      const remaining = (this.#inFlight.get(name) ?? 1) - 1;
      if (remaining > 0) this.#inFlight.set(name, remaining);
      else this.#inFlight.delete(name);
    }
  }
}
