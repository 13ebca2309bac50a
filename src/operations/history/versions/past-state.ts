/**
 * Follows a znode and the ACLs of its ancestors through a part of the logs that has no gap. Pure.
 *
 * The logs have only new values. What existed before them is unknown at first, and is filled in from a snapshot at the
 * end. A field that did not change between the start of the logs and the end of a snapshot has had the snapshot's value
 * all that time.
 */
import { isWithin } from '../../../znodes/index.js';
import { copyData, parentPath, type AclEntry } from '../../../zookeeper/index.js';
import { toAcl } from '../../../zookeeper/jute/index.js';
import type { LoggedChange } from '../../../zookeeper/files/index.js';

/** The content of a field, which is undefined as long as it is unknown. */
export interface Field<Content> {
  content: Content | undefined;
}

export interface AclField extends Field<readonly AclEntry[]> {
  /** Whether it is the ACL of an ancestor, and not that of the znode itself. */
  readonly isOfAncestor?: boolean;
}

/** Data that a znode has had. */
export class PastValue implements Field<Buffer> {
  readonly #acls: Set<AclField>;

  /** `finalAcls` is shared by all values of a znode, and gets the ACLs with which the znode has ended. */
  constructor(
    public content: Buffer | undefined,
    acls: Iterable<AclField>,
    private readonly finalAcls: readonly AclField[],
  ) {
    this.#acls = new Set(acls);
  }

  /** The ACLs of the znode and its ancestors while it had this value, and when it was deleted. */
  get acls(): (readonly AclEntry[] | undefined)[] {
    return [...this.#acls, ...this.finalAcls].map(({ content }) => content);
  }

  /** Like {@link acls}, but without those of the ancestors. */
  get ownAcls(): (readonly AclEntry[] | undefined)[] {
    return [...this.#acls, ...this.finalAcls].filter(({ isOfAncestor }) => !isOfAncestor).map(({ content }) => content);
  }

  addAcl(acl: AclField): void {
    this.#acls.add(acl);
  }
}

export interface Transition {
  readonly data?: { readonly before: PastValue | undefined; readonly after: PastValue | undefined };
  readonly acl?: { readonly before: AclField | undefined; readonly after: AclField };
}

/** The znode and its ancestors in a snapshot. */
export interface SnapshotState {
  readonly maxZxid: bigint;
  readonly data: Buffer | undefined;
  readonly acls: ReadonlyMap<string, readonly AclEntry[]>;
}

export class PastState {
  readonly #acls = new Map<string, AclField>();
  #finalAcls: AclField[] = [];
  #value: PastValue;
  readonly #initial: { readonly acls: ReadonlyMap<string, AclField>; readonly value: PastValue };
  /** The zxid at which each field has lost its initial content. */
  readonly #replacedAt = new Map<Field<unknown>, bigint>();

  /** The ancestors above `chroot` are ignored, as they are for the current data. */
  constructor(
    private readonly path: string,
    chroot = '/',
  ) {
    for (
      let current: string | null = path;
      current !== null && isWithin(chroot, current);
      current = parentPath(current)
    )
      this.#acls.set(current, { content: undefined, isOfAncestor: current !== path });
    this.#value = this.#createValue(undefined);
    this.#initial = { acls: new Map(this.#acls), value: this.#value };
  }

  /** Applies a change of the znode or of an ancestor, and ignores all others. Returns how the znode has changed. */
  apply(change: LoggedChange, zxid: bigint): Transition | undefined {
    if (!this.#acls.has(change.path)) return undefined;
    if (change.path !== this.path) {
      if (change.type === 'created' || change.type === 'acl') this.#setAcl(change, zxid);
      return undefined;
    }
    switch (change.type) {
      case 'created': {
        const { after } = this.#setAcl(change, zxid);
        const data = { before: undefined, after: this.#setData(change.data, zxid).after };
        return { data, acl: { before: undefined, after } };
      }
      case 'changed':
        return { data: this.#setData(change.data, zxid) };
      case 'acl':
        return { acl: this.#setAcl(change, zxid) };
      case 'deleted':
        this.#finalAcls.push(...this.#acls.values());
        this.#finalAcls = [];
        return { data: { before: this.#setData(undefined, zxid).before, after: undefined } };
    }
  }

  /** Records that the logs have a gap here, in which the znode may have been closed and deleted. */
  interrupt(): void {
    this.#finalAcls.push({ content: undefined });
  }

  /** Fills in the initial state. The snapshot must be from this part of the logs, or from just before it. */
  resolve({ maxZxid, data, acls }: SnapshotState): void {
    const isInSnapshot = (field: Field<unknown>): boolean => (this.#replacedAt.get(field) ?? maxZxid + 1n) > maxZxid;
    const initial = this.#initial;
    if (isInSnapshot(initial.value)) initial.value.content = data;
    for (const [path, field] of initial.acls) if (isInSnapshot(field)) field.content = acls.get(path);
  }

  #createValue(data: Buffer | undefined): PastValue {
    return new PastValue(data && copyData(data), this.#acls.values(), this.#finalAcls);
  }

  #setData(data: Buffer | undefined, zxid: bigint): { before: PastValue; after: PastValue } {
    const before = this.#value;
    if (before === this.#initial.value) this.#replacedAt.set(before, zxid);
    this.#value = this.#createValue(data);
    return { before, after: this.#value };
  }

  #setAcl({ path, acl }: LoggedChange & { type: 'created' | 'acl' }, zxid: bigint) {
    const before = this.#acls.get(path);
    const after = { content: toAcl(acl), isOfAncestor: path !== this.path };
    if (before && before === this.#initial.acls.get(path)) this.#replacedAt.set(before, zxid);
    this.#acls.set(path, after);
    this.#value.addAcl(after);
    return { before, after };
  }
}
