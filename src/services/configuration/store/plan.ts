/** Plans the nodes that a change creates, sets and deletes, and the versions that it requires. Pure. */
import { ZkdError } from '../../../errors.js';
import { isOpenAcl, parentPath, type AclEntry, type TransactionStep } from '../../../zookeeper/index.js';
import { foldersOf } from './keys.js';
import { isKeyNode, type KeyTree, type TreeNode } from './tree.js';
import type { CollectionType, ValueType } from './types.js';

export interface KeyChange {
  readonly key: string;
  /** The new value, or null to delete the key. */
  readonly value: Uint8Array | null;
  /** The version that the key must have; null if the key must not exist; undefined for any state. */
  readonly expected?: number | null;
  /** The identity that the key must have; see {@link KeyTree.identify}. */
  readonly identity?: string;
  /** The new type, or null for none. By default, the key keeps its type if the value fits, or becomes a string. */
  readonly type?: ValueType | null;
  /** Whether the result leaves out a change of only the type, because no file shows it. */
  readonly isImplied?: boolean;
}

export interface CollectionChange {
  readonly key: string;
  /** The new type, or null to remove the collection. Its elements are not affected. */
  readonly type: CollectionType | null;
  /** Whether the result leaves out this change, because it lists the changes of the elements. */
  readonly isImplied: boolean;
}

export interface RequestedChanges {
  /** The changes, with at most one for each key. */
  readonly changes: readonly KeyChange[];
  readonly collections?: readonly CollectionChange[];
}

export interface ChangedKey {
  readonly key: string;
  readonly action: 'created' | 'changed' | 'deleted';
  /** The earlier type of a key that has become a string, because its new value does not fit that type. */
  readonly lostType?: ValueType;
}

export interface Plan {
  readonly changed: readonly ChangedKey[];
  /** The transaction steps. Parents are created before their children, and deleted after them. */
  readonly steps: readonly TransactionStep[];
  /** The steps that check the expected versions of keys that need no change. */
  readonly checks: readonly TransactionStep[];
}

export interface PlanOptions {
  /**
   * Returns whether a key's change is already written. This option is set only when finishing a change that was already
   * committed, and that can therefore no longer be rejected.
   */
  readonly isWritten?: (change: KeyChange) => boolean;
}

/** The ACLs of folders, by path. */
export type Acls = ReadonlyMap<string, readonly AclEntry[]>;

/** Returns the folders whose ACLs matter for the plan: those above keys that are created or deleted. */
export function findAffectedFolders(tree: KeyTree, changes: readonly KeyChange[]): string[] {
  const paths = new Set<string>();
  for (const { key, value } of changes) {
    const exists = tree.nodesNamed(key).length > 0;
    if (value !== null && !exists) paths.add(tree.locate(key).folder?.path ?? tree.root);
    if (value === null && exists)
      for (const folderName of foldersOf(key)) for (const { path } of tree.nodesNamed(folderName)) paths.add(path);
  }
  return [...paths];
}

/**
 * Plans changes to the tree that was read, and omits keys that are up to date. New nodes get the ACL of their folder. A
 * folder is deleted with its last key. A folder with a restricted ACL is kept, so that keys created in it later are
 * protected too. Throws `conflict` if a key does not have the expected version, or would be empty and has keys below
 * it.
 */
export function planChange(
  tree: KeyTree,
  changes: readonly KeyChange[],
  acls: Acls,
  { isWritten }: PlanOptions = {},
): Plan {
  const builder = new PlanBuilder(tree, acls);
  for (const change of changes) if (!isWritten?.(change)) builder.add(change);
  const plan = builder.finish();
  const [hidden] = builder.hiddenKeys;
  if (hidden !== undefined && !isWritten) throw emptyFolderError(hidden);
  return plan;
}

class PlanBuilder {
  readonly #tree: KeyTree;
  readonly #acls: Acls;
  readonly #changed: ChangedKey[] = [];
  readonly #writes: TransactionStep[] = [];
  readonly #checks: TransactionStep[] = [];
  readonly #createdPaths = new Set<string>();
  /** Nodes that may be deleted: those of deleted keys, and the folders above them. */
  readonly #deletionCandidates = new Map<string, { readonly node: TreeNode; readonly isKey: boolean }>();
  /** Number of created children minus deleted ones, by the path of their parent. */
  readonly #childCountChanges = new Map<string, number>();
  readonly #updatedPaths = new Set<string>();
  readonly #emptyKeys: { readonly key: string; readonly path: string; readonly numChildren: number }[] = [];

  constructor(tree: KeyTree, acls: Acls) {
    this.#tree = tree;
    this.#acls = acls;
  }

  add(change: KeyChange): void {
    const { key, value } = change;
    const current = this.#tree.find(key);
    checkExpected(change, current && { version: current.stat.version, identity: this.#tree.identify(key) });
    if (value === null) this.#delete(key, current);
    else if (!current || Buffer.compare(current.data, value) !== 0) this.#write(key, value, current);
    else this.#keep(change, current);
  }

  #keep({ key, expected }: KeyChange, { path, data, stat }: TreeNode): void {
    if (data.length === 0) this.#emptyKeys.push({ key, path, numChildren: stat.numChildren });
    if (expected !== undefined) this.#checks.push({ kind: 'check', path, version: stat.version });
  }

  /** Keys that would be invisible, because an empty node with children is a folder. */
  get hiddenKeys(): string[] {
    return this.#emptyKeys
      .filter(({ path, numChildren }) => numChildren + this.#childCountChange(path) > 0)
      .map(({ key }) => key);
  }

  finish(): Plan {
    const steps: TransactionStep[] = [];
    const byDepth = [...this.#deletionCandidates.values()].sort((a, b) => depthOf(b.node) - depthOf(a.node));
    for (const { node, isKey } of byDepth) {
      const { path, stat } = node;
      if (this.#updatedPaths.has(path)) continue;
      const hasChildren = stat.numChildren + this.#childCountChange(path) > 0;
      if (hasChildren && isKey) steps.push({ kind: 'set', path, data: new Uint8Array(), version: stat.version });
      if (hasChildren || (!isKey && !isOpenAcl(this.#acls.get(path) ?? []))) continue;
      steps.push({ kind: 'delete', path, version: stat.version });
      this.#adjustChildCount(path, -1);
    }
    return { changed: this.#changed, steps: [...this.#writes, ...steps], checks: this.#checks };
  }

  #delete(key: string, current: TreeNode | undefined): void {
    if (!current) return;
    this.#changed.push({ key, action: 'deleted' });
    // A key can have several nodes (`db/url` and `db.url`). Delete all of them, or another one would provide the value.
    for (const node of this.#tree.nodesNamed(key))
      if (isKeyNode(node)) this.#deletionCandidates.set(node.path, { node, isKey: true });
    for (const folderName of foldersOf(key)) {
      for (const node of this.#tree.nodesNamed(folderName)) {
        if (!isKeyNode(node)) this.#deletionCandidates.getOrInsert(node.path, { node, isKey: false });
      }
    }
  }

  #write(key: string, value: Uint8Array, current: TreeNode | undefined): void {
    this.#changed.push({ key, action: current ? 'changed' : 'created' });
    const node = current ?? this.#tree.nodesNamed(key)[0];
    if (!node) return this.#createWithParents(key, value);
    this.#updatedPaths.add(node.path);
    if (value.length === 0) this.#emptyKeys.push({ key, path: node.path, numChildren: node.stat.numChildren });
    this.#writes.push({ kind: 'set', path: node.path, data: value, version: node.stat.version });
  }

  #createWithParents(key: string, value: Uint8Array): void {
    const { folder, path } = this.#tree.locate(key);
    const acl = this.#acls.get(folder?.path ?? this.#tree.root) ?? [];
    const missing: string[] = [];
    let parent = parentPath(path);
    while (parent !== null && parent !== folder?.path && !this.#createdPaths.has(parent)) {
      missing.unshift(parent);
      parent = parentPath(parent);
    }
    for (const missingPath of missing) this.#create(missingPath, new Uint8Array(), acl);
    if (value.length === 0) this.#emptyKeys.push({ key, path, numChildren: 0 });
    if (!this.#createdPaths.has(path)) this.#create(path, value, acl);
    else this.#writes.push({ kind: 'set', path, data: value });
  }

  #create(path: string, data: Uint8Array, acl: readonly AclEntry[]): void {
    this.#createdPaths.add(path);
    this.#adjustChildCount(path, 1);
    this.#writes.push({ kind: 'create', path, data, acl });
  }

  #childCountChange(path: string): number {
    return this.#childCountChanges.get(path) ?? 0;
  }

  #adjustChildCount(path: string, children: number): void {
    const parent = parentPath(path) ?? '/';
    this.#childCountChanges.set(parent, this.#childCountChange(parent) + children);
  }
}

const depthOf = ({ path }: TreeNode): number => path.split('/').length;

/** Throws `conflict` if the key is not in the state that the change expects. */
export function checkExpected(
  { key, expected, identity }: KeyChange,
  current: { readonly version: number; readonly identity?: string } | undefined,
): void {
  if (expected === undefined) return;
  const version = current?.version ?? null;
  const conflict = (reason: string): ZkdError =>
    new ZkdError('conflict', `Key "${key}" is not in the expected state: ${reason}`, {
      details: { reason: 'bad-version', key, expected, version },
    });
  if (expected !== version) {
    const found = current ? `it has version ${version}` : 'it does not exist';
    const expectation = expected === null ? 'it was not expected to exist' : `version ${expected} was expected`;
    throw conflict(`${found}, but ${expectation}`);
  }
  if (identity !== undefined && identity !== current?.identity) throw conflict('it was deleted and created again');
}

function emptyFolderError(key: string): ZkdError {
  return new ZkdError('conflict', `The key "${key}" cannot be empty: there are keys below it`, {
    details: { reason: 'not-empty', key },
  });
}
