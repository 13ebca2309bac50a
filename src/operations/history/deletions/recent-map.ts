/** A map that remembers at least its 50,000 most recently written entries, and at most twice as many. Pure. */

const GENERATION_SIZE = 50_000;

export class RecentMap<Value> {
  #newer = new Map<string, Value>();
  #older = new Map<string, Value>();

  get(key: string): Value | undefined {
    return this.#newer.get(key) ?? this.#older.get(key);
  }

  set(key: string, value: Value): void {
    this.#newer.set(key, value);
    if (this.#newer.size < GENERATION_SIZE) return;
    this.#older = this.#newer;
    this.#newer = new Map();
  }

  /** Removes an entry, and returns its value. */
  take(key: string): Value | undefined {
    const value = this.get(key);
    this.#newer.delete(key);
    this.#older.delete(key);
    return value;
  }
}
