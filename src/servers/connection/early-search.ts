/** Keeps a search for servers that was started before its result is needed. */
import { ignoreError } from '../../runtime/ignore-error.js';
import type { DistinctServer } from './find-servers.js';

type Search = Promise<DistinctServer[]>;

/** An older result is not used, because the servers may have started or changed their roles since. */
const MAX_AGE_MS = 500;

export class EarlySearch {
  #search: Search | undefined;
  #endedAt: number | undefined;

  keep(search: Search): void {
    this.#search = search;
    this.#endedAt = undefined;
    void search.catch(ignoreError('The caller that takes the search gets its error')).then(() => {
      this.#endedAt = performance.now();
    });
  }

  /** Returns the search once, if it is still running or has just ended. */
  take(): Search | undefined {
    const search = this.#search;
    this.#search = undefined;
    const isOutdated = this.#endedAt !== undefined && performance.now() - this.#endedAt > MAX_AGE_MS;
    return isOutdated ? undefined : search;
  }
}
