/**
 * Checks that a recovery loses no acknowledged write that some file still had, unless its output says where that write
 * is. It searches the files for the names of znodes, so it does not depend on how zkd reads them.
 */
import { expect } from 'vitest';

/** Matches the znodes of the drill. Their numbers are too long to appear in a checksum by chance. */
export const WRITE_PATTERN = 'w[0-9]{4,}x';
export const writeName = (count: number): string => `w${1000 + count}x`;
export const writesIn = (text: string): string[] => text.match(new RegExp(WRITE_PATTERN, 'g')) ?? [];

/** The writes in the files of one member. */
export interface MemberWrites {
  readonly id: number;
  readonly inSnapshots: readonly string[];
  readonly inLogs: readonly string[];
}

export interface CommandResult {
  readonly exitCode: number;
  readonly document: unknown;
  readonly stderr: string;
}

export interface WriteStore {
  /** Names of the znodes whose creation was acknowledged. */
  readonly acknowledged: Set<string>;
  /** Returns the writes in each volume, or undefined for a volume that does not exist. */
  searchVolumes(volumes: readonly string[]): Promise<(readonly string[] | undefined)[]>;
  /** Returns the writes in a backup, and removes it. */
  consumeBackup?(file: string): Promise<readonly string[]>;
}

export async function searchMembers(store: WriteStore, name: string, ids: readonly number[]): Promise<MemberWrites[]> {
  const found = await store.searchVolumes(ids.flatMap((id) => [`zkd-${name}-${id}-data`, `zkd-${name}-${id}-datalog`]));
  return ids.map((id, index) => ({ id, inSnapshots: found[2 * index] ?? [], inLogs: found[2 * index + 1] ?? [] }));
}

/** Follows the recoveries until the ensemble is healthy again. */
export class RecoveryCheck {
  /** The writes that the faults had removed from all files. */
  readonly #destroyed: ReadonlySet<string>;
  /** The writes in the volumes and backups that the output has named. */
  readonly #setAside = new Set<string>();
  #required: readonly string[] = [];
  #admitsLoss = false;

  /** `earlier` has the writes that were acknowledged before the files were searched. */
  constructor(
    readonly store: WriteStore,
    earlier: readonly string[],
    files: readonly MemberWrites[],
  ) {
    const stored = new Set(files.flatMap(({ inSnapshots, inLogs }) => [...inSnapshots, ...inLogs]));
    this.#destroyed = new Set(earlier.filter((znode) => !stored.has(znode)));
  }

  /** Adds a recovery. `required` has the writes of its source, which have to be in the ensemble afterwards. */
  async add({ document, stderr }: CommandResult, required: readonly string[]): Promise<void> {
    const volumes = [...new Set(stderr.match(/(?<=--from-volume )\S+/g))];
    const found = await this.store.searchVolumes(volumes);
    const absent = volumes.filter((_, index) => found[index] === undefined);
    expect(absent, 'volumes that the output names, but that do not exist').toEqual([]);
    const { saved, backup } = document as { saved?: string | null; backup?: object };
    if (saved) found.push(await this.store.consumeBackup?.(saved));
    for (const znode of found.flatMap((znodes) => znodes ?? [])) this.#setAside.add(znode);
    this.#required = required;
    // A user who restores a backup has asked to go back.
    this.#admitsLoss ||= backup !== undefined || /writes (that are not in this data )?are lost/.test(stderr);
  }

  /** Compares the recovered tree with the `earlier` writes, and stops expecting those that it has lost. */
  settle(earlier: readonly string[], tree: readonly string[]): string {
    const kept = new Set(tree);
    const lost = new Set(earlier.filter((znode) => !kept.has(znode)));
    const avoidable = [...lost].filter((znode) => !this.#destroyed.has(znode));
    const unnamed = avoidable.filter((znode) => !this.#setAside.has(znode));
    expect(unnamed.slice(0, 5), 'lost writes that a file had, and that no named volume or backup has').toEqual([]);
    const fromSource = this.#required.filter((znode) => lost.has(znode));
    expect(fromSource.slice(0, 5), 'lost writes that the best or the chosen source had').toEqual([]);
    if (lost.size > 0) expect(this.#admitsLoss, 'the output reports the loss').toBe(true);
    for (const znode of lost) this.store.acknowledged.delete(znode);
    return `lost ${lost.size} of ${earlier.length} writes, of which ${avoidable.length} are set aside`;
  }
}
