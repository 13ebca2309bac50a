/** The nodes below a root, indexed by key. */
import { hasReason } from '../../../errors.js';
import { joinPath, type Stat, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { walk } from '../../../znodes/index.js';
import { foldersOf, keyOfPath, partsOf } from './keys.js';
import { compare } from '../../../runtime/compare.js';

export interface TreeNode {
  readonly path: string;
  readonly data: Buffer;
  readonly stat: Stat;
}

/** The name of the root itself. */
export const ROOT_NAME = '';

/** The nodes that were read from a tree, including folders, by name. */
export class KeyTree {
  readonly root: string;
  /** The nodes that the session has no permission to read. The nodes below them are missing, too. */
  readonly denied: readonly string[];
  readonly #nodes: ReadonlyMap<string, readonly TreeNode[]>;

  constructor(root: string, nodes: Iterable<TreeNode>, denied: readonly string[] = []) {
    this.root = root;
    this.denied = denied;
    const byName = new Map<string, TreeNode[]>();
    for (const node of nodes) {
      const name = node.path === root ? ROOT_NAME : keyOfPath(root, node.path);
      if (name !== undefined) byName.getOrInsert(name, []).push(node);
    }
    for (const namesakes of byName.values()) if (namesakes.length > 1) namesakes.sort(byPrecedence);
    this.#nodes = byName;
  }

  get hasRoot(): boolean {
    return this.#nodes.has(ROOT_NAME);
  }

  /** Returns all nodes with this name in the order of precedence. */
  nodesNamed(name: string): readonly TreeNode[] {
    return this.#nodes.get(name) ?? [];
  }

  /** Returns the node that contains the value; undefined if the key does not exist. */
  find(key: string): TreeNode | undefined {
    return this.nodesNamed(key).find(isKeyNode);
  }

  /** Returns an id that changes when a node of this key is created or deleted, which resets the key's version to 0. */
  identify(key: string): string {
    return this.nodesNamed(key)
      .filter(isKeyNode)
      .map(({ stat }) => stat.czxid)
      .join();
  }

  /** Whether a node of this key belongs to a live session. */
  isEphemeral(key: string): boolean {
    return this.nodesNamed(key).some(({ stat }) => stat.ephemeralOwner !== null);
  }

  /** Returns the names of all keys and folders, in any order. */
  names(): string[] {
    return [...this.#nodes.keys()].filter((name) => name !== ROOT_NAME);
  }

  /** Yields every key, in any order. */
  *keys(): Iterable<readonly [key: string, node: TreeNode]> {
    for (const [key, nodes] of this.#nodes) {
      const node = key === ROOT_NAME ? undefined : nodes.find(isKeyNode);
      if (node) yield [key, node];
    }
  }

  /**
   * Returns the path at which to create a key that does not exist, and the nearest folder above it. The folder is
   * undefined if even the root is missing.
   */
  locate(key: string): { readonly folder: TreeNode | undefined; readonly path: string } {
    const parts = partsOf(key);
    for (const folderName of foldersOf(key)) {
      const [folder] = this.nodesNamed(folderName);
      if (folder) return { folder, path: joinPath(folder.path, parts.slice(partsOf(folderName).length).join('/')) };
    }
    return { folder: this.nodesNamed(ROOT_NAME)[0], path: joinPath(this.root, parts.join('/')) };
  }

  /** Returns this tree with all nodes of the given names replaced by those of a newer one. */
  withReplacedNodes(names: ReadonlySet<string>, newer: KeyTree): KeyTree {
    const retainedNodes = [...this.#nodes]
      .filter(([name]) => name !== ROOT_NAME && !names.has(name))
      .flatMap(([, nodes]) => nodes);
    const replacements = [...newer.#nodes.values()].flat();
    return new KeyTree(this.root, [...retainedNodes, ...replacements], [...new Set([...this.denied, ...newer.denied])]);
  }
}

/** Sorts nodes of the same key. A path with a level for each part takes precedence over one with dots in its names. */
const byPrecedence = (a: TreeNode, b: TreeNode): number =>
  b.path.split('/').length - a.path.split('/').length || compare(a.path, b.path);

/**
 * Whether a node is a key and not only a folder. An empty node without children is a key, unless it is a leftover
 * folder: one that had children and whose data was never set.
 */
export function isKeyNode({ data, stat }: Pick<TreeNode, 'data' | 'stat'>): boolean {
  return data.length > 0 || (stat.numChildren === 0 && (stat.cversion === 0 || stat.version > 0));
}

/** Returns the keys and all folders above them. */
export const withFolders = (keys: readonly string[]): Set<string> =>
  new Set(keys.flatMap((key) => [key, ...foldersOf(key)]));

export interface ReadTreeRequest {
  readonly root: string;
  /** Whether to read a node with this name. If a node is skipped, the nodes below it are skipped too. */
  readonly shouldRead: (name: string) => boolean;
  readonly signal?: AbortSignal;
}

/**
 * Reads nodes with their data. Returns an empty tree if the root does not exist, and rejects with `denied` if the root
 * is not readable.
 */
export async function readTree(
  session: ZooKeeperSession,
  { root, shouldRead, signal }: ReadTreeRequest,
): Promise<KeyTree> {
  const nodes: TreeNode[] = [];
  const denied: string[] = [];
  const skip = (path: string): boolean => {
    const name = keyOfPath(root, path);
    return name === undefined || !shouldRead(name);
  };
  try {
    const entries = walk(session, root, { withData: true, skip, signal });
    for await (const { path, data, stat, isDenied } of entries) {
      if (isDenied) denied.push(path);
      if (data && stat) nodes.push({ path, data, stat });
    }
  } catch (error) {
    if (!hasReason(error, 'no-node')) throw error;
    return new KeyTree(root, []);
  }
  return new KeyTree(root, nodes, denied);
}
