/** Collects the keys of a file, and notices those that are stored under another name or replace each other. Pure. */
import type { FileEntry, FileKeys, FileValue, KeyOrigin, StatedType } from './configuration-file.js';

type CollectedKeys = Omit<FileKeys, 'apps' | 'lists' | 'collections'>;

export class KeyCollector {
  readonly values = new Map<string, FileValue>();
  readonly #types = new Map<string, StatedType>();
  readonly #origins = new Map<string, KeyOrigin>();
  readonly #collisions: string[] = [];
  readonly #warnings = new Set<string>();

  /** Adds an entry. A later value replaces an earlier one with the same name. */
  add({ key, name, line, value, type }: FileEntry): void {
    const earlier = this.#origins.get(key);
    if (earlier && earlier.name !== name) {
      const other = `"${earlier.name}" in line ${earlier.line}`;
      this.#collisions.push(`line ${line}: "${name}" and ${other} would both be stored as "${key}": rename one`);
    }
    if (name !== key) this.#warnings.add(`line ${line}: "${name}" is stored as "${key}": a slash becomes a dot`);
    this.#origins.set(key, { name, line });
    this.values.set(key, value);
    if (type === undefined) this.#types.delete(key);
    else this.#types.set(key, type);
  }

  finish(): CollectedKeys {
    return {
      values: this.values,
      types: this.#types,
      origins: this.#origins,
      collisions: this.#collisions,
      warnings: [...this.#warnings],
    };
  }
}

export function collectKeys(entries: readonly FileEntry[]): CollectedKeys {
  const collector = new KeyCollector();
  for (const entry of entries) collector.add(entry);
  return collector.finish();
}
