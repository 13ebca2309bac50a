/** Reads one mapping of `x-zkd`, and collects its problems, so that one error can list all of them. */
import { messageOf, ZkdError } from '../../../errors.js';
import { isObject } from '../../../runtime/stored-format.js';
import { findSimilarWords } from '../../../runtime/text/similar-words.js';

type Parse<T> = (input: string) => T | Promise<T>;

export class Section {
  readonly #fields: Readonly<Record<string, unknown>>;

  /** `path` names the mapping in messages. Its scalar values are text, and an empty value counts as `{}`. */
  constructor(
    readonly path: string,
    value: unknown,
    keys: readonly string[],
    readonly problems: string[],
  ) {
    this.#fields = isObject(value) ? value : {};
    if (!isObject(value) && value !== undefined && value !== null)
      problems.push(`${path}: use a mapping with the keys ${keys.join(', ')}`);
    for (const key of Object.keys(this.#fields)) {
      if (keys.includes(key) || key.startsWith('x-')) continue;
      const [nearest] = findSimilarWords(key, keys);
      const hint = nearest === undefined ? `use ${keys.join(', ')}` : `did you mean "${nearest}"?`;
      problems.push(`${path}: ${JSON.stringify(key)} is not a known key: ${hint}`);
    }
  }

  has(key: string): boolean {
    return Object.hasOwn(this.#fields, key);
  }

  get(key: string): unknown {
    return this.#fields[key];
  }

  report(key: string, problem: string): void {
    this.problems.push(`${this.path}.${key}: ${problem}`);
  }

  section(key: string, keys: readonly string[]): Section | undefined {
    return this.has(key) ? new Section(`${this.path}.${key}`, this.get(key), keys, this.problems) : undefined;
  }

  /** Returns undefined if the key is missing or invalid. */
  async read<T>(key: string, parse: Parse<T>): Promise<T | undefined> {
    return this.has(key) ? this.#parse(key, this.get(key), parse) : undefined;
  }

  /** Reads one value, or a list of them. */
  async readList<T>(key: string, parse: Parse<T>): Promise<T[]> {
    const items = this.has(key) ? [this.get(key)].flat() : [];
    const values = await Promise.all(items.map((item) => this.#parse(key, item, parse)));
    return values.filter((value) => value !== undefined);
  }

  async #parse<T>(key: string, value: unknown, parse: Parse<T>): Promise<T | undefined> {
    if (typeof value !== 'string' || value === '') {
      this.report(key, value === '' || value === null ? 'the value is empty' : 'use a single value');
      return undefined;
    }
    try {
      return await parse(value);
    } catch (error) {
      if (!(error instanceof ZkdError)) throw error;
      this.report(key, messageOf(error));
      return undefined;
    }
  }
}
