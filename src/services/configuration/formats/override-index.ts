/** Finds the keys that a later document of Spring overrides, without comparing all keys for each document. Pure. */
import { appOf } from '../store/keys.js';

export const withoutApp = (key: string): string => key.slice(key.indexOf('/'));

/** A list is overridden as a whole, so its elements share a name. */
const nameOf = (key: string): string => withoutApp(key).replace(/\[\d+\].*/, '');

export class OverrideIndex {
  /** The keys by their name, and then by their application. */
  readonly #keys = new Map<string, Map<string, string[]>>();

  add(key: string): void {
    const name = nameOf(key);
    const app = appOf(key);
    const keysByApp = this.#keys.getOrInsertComputed(name, () => new Map());
    keysByApp.getOrInsert(app, []).push(key);
  }

  /** Removes and yields the keys that `newKeys` override in these applications, or else in all of them. */
  *take(newKeys: readonly string[], apps: readonly string[] | undefined): Generator<string> {
    for (const name of new Set(newKeys.map(nameOf))) {
      const keysByApp = this.#keys.get(name);
      if (!keysByApp) continue;
      for (const app of apps ?? keysByApp.keys()) {
        yield* keysByApp.get(app) ?? [];
        keysByApp.delete(app);
      }
    }
  }
}
