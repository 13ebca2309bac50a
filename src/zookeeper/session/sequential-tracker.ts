/**
 * Tracks which requests created which ephemeral sequential nodes of a session. This is needed to find the node of a
 * request whose reply was lost.
 */
import type { OwnSequentials } from './write-lookups.js';

export class SequentialTracker {
  readonly #answered = new Set<string>();
  readonly #underWay = new Map<string, number>();

  /** The view of a pending request with this name. */
  own(name: string): OwnSequentials {
    return {
      isAnswered: (path) => this.#answered.has(path),
      isAlone: () => this.#underWay.get(name) === 1,
    };
  }

  /** Calls `create` and remembers the path that it returns. */
  async track(name: string, create: () => Promise<string>): Promise<string> {
    this.#underWay.set(name, (this.#underWay.get(name) ?? 0) + 1);
    try {
      const path = await create();
      this.#answered.add(path);
      return path;
    } finally {
      const left = (this.#underWay.get(name) ?? 1) - 1;
      if (left > 0) this.#underWay.set(name, left);
      else this.#underWay.delete(name);
    }
  }
}
