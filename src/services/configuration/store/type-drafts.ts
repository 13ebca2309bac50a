/** Edits the records of types in memory, and returns the steps that write them. Pure. */
import type { AclEntry, TransactionStep } from '../../../zookeeper/index.js';
import { formatRecord, NEXT_ZXID, type TypeGroup, type TypeRecord } from './type-records.js';
import type { TypeUpdate } from './type-updates.js';
import { isCollectionType } from './types.js';

/** A small record keeps a change small, because it is rewritten for each of its types. */
const MAX_RECORD_BYTES = 32 * 1024;
const KEY_OVERHEAD_BYTES = 3;
const GROUP_OVERHEAD_BYTES = 60;

interface DraftSource {
  readonly path: string;
  readonly acl: readonly AclEntry[];
  readonly scope: string | null;
  /** The stored record; absent for a new one. */
  readonly record?: TypeRecord;
}

export class RecordDraft {
  readonly source: DraftSource;
  #groups: readonly TypeGroup[];
  readonly #added = new Map<string, TypeGroup & { readonly keys: string[] }>();
  #size: number;
  #isEdited = false;

  constructor(source: DraftSource) {
    this.source = source;
    this.#groups = source.record?.groups ?? [];
    this.#size = source.record?.size ?? 0;
  }

  get isFull(): boolean {
    return this.#size >= MAX_RECORD_BYTES;
  }

  get hasAdditions(): boolean {
    return this.#added.size > 0;
  }

  get hasCollections(): boolean {
    return [...this.#groups, ...this.#added.values()].some(({ type }) => isCollectionType(type));
  }

  /** Whether the edits remove the last type. */
  get isEmptied(): boolean {
    return this.#isEdited && this.#groups.length === 0 && !this.hasAdditions;
  }

  /** Removes stored types. `isRemoved` gets the name of each key and collection. */
  remove(isRemoved: (key: string, isCollection: boolean) => boolean): void {
    const groups = this.#groups.map((group) => ({
      ...group,
      keys: group.keys.filter((key) => !isRemoved(key, isCollectionType(group.type))),
    }));
    this.#groups = groups.filter(({ keys }) => keys.length > 0);
    this.#size = formatRecord({ scope: this.source.scope, groups: this.#groups }, '').length;
    this.#isEdited = true;
  }

  add({ key, after: type, anchor }: TypeUpdate): void {
    if (type === null) return;
    const group = this.#added.getOrInsertComputed(`${type}${anchor}`, () => {
      this.#size += GROUP_OVERHEAD_BYTES;
      return { type, anchor, zxid: NEXT_ZXID, keys: [] };
    });
    group.keys.push(key);
    this.#size += Buffer.byteLength(key) + KEY_OVERHEAD_BYTES;
    this.#isEdited = true;
  }

  /** Returns the step that writes the edits, if there are any. An empty record is deleted if `mayDelete` is set. */
  toStep(origin: string, mayDelete: boolean): TransactionStep | undefined {
    if (!this.#isEdited) return undefined;
    const { path, acl, scope, record } = this.source;
    const groups = [...this.#groups, ...this.#added.values()];
    const data = formatRecord({ scope, groups }, origin);
    if (!record) return { kind: 'create', path, data, acl };
    const { version } = record;
    return this.isEmptied && mayDelete ? { kind: 'delete', path, version } : { kind: 'set', path, data, version };
  }
}
