/** Collects the keys of a file, and notices those that are stored under another name or replace each other. Pure. */
import type { FileEntry, FileKeys, FileValue, KeyOrigin } from './configuration-file.js';

export class KeyCollector {
  readonly values = new Map<string, FileValue>();
  readonly #origins = new Map<string, KeyOrigin>();
  readonly #collisions: string[] = [];
  readonly #warnings = new Set<string>();

  /** Adds an entry. A later value replaces an earlier one with the same name. */
  add({ key, name, line, value }: FileEntry): void {
    const earlier = this.#origins.get(key);
    if (earlier && earlier.name !== name) {
      const other = `"${earlier.name}" in line ${earlier.line}`;
      this.#collisions.push(`line ${line}: "${name}" and ${other} would both be stored as "${key}": rename one`);
    }
    if (name !== key) this.#warnings.add(`line ${line}: "${name}" is stored as "${key}": a slash becomes a dot`);
    this.#origins.set(key, { name, line });
    this.values.set(key, value);
  }

  finish(): Omit<FileKeys, 'apps' | 'lists'> {
    return { values: this.values, origins: this.#origins, collisions: this.#collisions, warnings: [...this.#warnings] };
  }
}

export function collectKeys(entries: readonly FileEntry[]): Omit<FileKeys, 'apps' | 'lists'> {
  const collector = new KeyCollector();
  for (const entry of entries) collector.add(entry);
  return collector.finish();
}
