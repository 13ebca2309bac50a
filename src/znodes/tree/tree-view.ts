/** Reads the data for `zkd znode tree`: a tree limited in depth and width, with the number of omitted nodes. */
import { urlDecodeName } from '../../runtime/text/url-decode.js';
import { nodeName, type NodeKind, type ZooKeeperSession } from '../../zookeeper/index.js';
import { walk } from './walk.js';

export interface TreeViewOptions {
  /** Maximum number of levels below the root; unlimited by default. */
  readonly depth?: number;
  /** Maximum number of children shown per node; unlimited by default. */
  readonly width?: number;
  readonly decodesNames?: boolean;
  readonly signal?: AbortSignal;
}

export interface TreeViewNode {
  readonly path: string;
  /** The last part of the path. It is empty for the node `/`. */
  readonly name: string;
  /** The URL-decoded name. Present only with `decodesNames`. */
  readonly decodedName?: string;
  readonly kind: NodeKind;
  readonly ephemeralOwner: string | null;
  readonly ttlMs: number | null;
  readonly dataLength: number;
  readonly numChildren: number;
  readonly children: readonly TreeViewNode[];
  /** The number of children that are not in `children`, because of the depth or width limit, or denied access. */
  readonly leftOut: number;
  /**
   * Whether its children may not be listed or the node may not be read. An unreadable node is shown as empty and
   * persistent.
   */
  readonly isDenied: boolean;
}

export interface TreeView {
  readonly root: TreeViewNode;
  /** Number of nodes in the view, including the root. */
  readonly nodes: number;
  /** Number of omitted children, without the nodes below them. */
  readonly leftOut: number;
  /** Nodes whose children may not be listed. */
  readonly denied: readonly string[];
}

/** Reads the tree and keeps in memory only what is shown. Rejects if the root does not exist or may not be read. */
export async function viewTree(
  session: ZooKeeperSession,
  root: string,
  { depth, width, decodesNames, signal }: TreeViewOptions = {},
): Promise<TreeView> {
  const denied: string[] = [];
  /** The path from the root to the node read last. */
  const ancestors: MutableViewNode[] = [];
  let nodes = 0;
  let leftOut = 0;
  const close = (): void => {
    const node = ancestors.pop();
    // A child created after the count was read may be in the list of names.
    if (node) node.leftOut = Math.max(0, node.numChildren - node.children.length);
    leftOut += node?.leftOut ?? 0;
  };
  let rootNode: MutableViewNode | undefined;
  for await (const { path, depth: level, stat, isDenied } of walk(session, root, { depth, width, signal })) {
    while (ancestors.length > level) close();
    const { kind, ephemeralOwner, ttlMs, dataLength, numChildren } = stat ?? UNREADABLE_STAT;
    const node = {
      path,
      name: nodeName(path),
      ...(decodesNames && { decodedName: urlDecodeName(nodeName(path)) }),
      kind,
      ephemeralOwner,
      ttlMs,
      dataLength,
      numChildren,
      children: [],
      leftOut: 0,
      isDenied,
    };
    ancestors.at(-1)?.children.push(node);
    ancestors.push(node);
    rootNode ??= node;
    nodes += 1;
    if (isDenied) denied.push(path);
  }
  while (ancestors.length > 0) close();
  if (!rootNode) throw new Error(`The walk of ${root} ended without its root`);
  return { root: rootNode, nodes, leftOut, denied };
}

/** The values that are shown for a node that may not be read. */
const UNREADABLE_STAT = {
  kind: 'persistent' as const,
  ephemeralOwner: null,
  ttlMs: null,
  dataLength: 0,
  numChildren: 0,
};

type MutableViewNode = Omit<TreeViewNode, 'children' | 'leftOut'> & {
  readonly children: MutableViewNode[];
  leftOut: number;
};
