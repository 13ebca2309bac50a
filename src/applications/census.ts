/** Keeps the znodes of applications while snapshots and logs are replayed, to compare two states of a tree. Pure. */
import type { Application } from './application.js';
import { DangerList, type Danger } from './dangers.js';
import { applicationsNamed, matchVitalZnode, recognize, type LiveProcess } from './recognize.js';

interface Change {
  readonly type: string;
  readonly path: string;
  readonly data?: Buffer;
}

const NOT_COMPARED = Buffer.alloc(0);

export class ApplicationCensus {
  /** The znodes that have identified an application, even if they were deleted later. */
  readonly #signs = new Set<string>();
  readonly #vitalZnodes = new Map<string, Buffer>();

  visit({ type, path, data }: Change): void {
    if (recognize(path)) this.#signs.add(path);
    const match = matchVitalZnode(path);
    if (!match) return;
    if (type === 'deleted') this.#vitalZnodes.delete(path);
    // The data is copied, because it is a view into a large buffer.
    if (data) this.#vitalZnodes.set(path, match.isSetback ? Buffer.from(data) : NOT_COMPARED);
  }

  get applications(): Application[] {
    return applicationsNamed([...this.#signs].flatMap((path) => recognize(path)?.application.name ?? []));
  }

  /** Returns what is endangered if this state replaces the current one. */
  findDangers(current: ApplicationCensus, processes?: readonly LiveProcess[]): Danger[] {
    const list = new DangerList();
    for (const path of [...this.#signs, ...current.#signs]) list.see(path);
    for (const [path, data] of this.#vitalZnodes) list.write(path, current.#vitalZnodes.get(path) ?? null, data);
    for (const path of current.#vitalZnodes.keys()) if (!this.#vitalZnodes.has(path)) list.remove(path);
    return list.listDangers(processes);
  }
}
