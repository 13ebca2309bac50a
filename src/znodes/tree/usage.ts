/** Measures the number of nodes and bytes below each node, for `zkd znode du`. */
import { parentPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import { isWithin } from './tree-path.js';
import { walk } from './walk.js';

export interface UsageOptions {
  /** The number of levels below the root to list; 1 by default. Each entry still counts its entire subtree. */
  readonly depth?: number;
  readonly signal?: AbortSignal;
}

export interface UsageEntry {
  readonly path: string;
  /** The number of nodes, including the node itself and everything below it. */
  readonly nodes: number;
  /** The number of ephemeral nodes. This and `bytes` are -1 if the server did the counting, which reports neither. */
  readonly ephemerals: number;
  /** Bytes of data, without ZooKeeper's overhead. */
  readonly bytes: number;
}

export interface Usage {
  readonly root: UsageEntry;
  /** The subtrees below the root, sorted by bytes, then by nodes, largest first, and then in tree order. */
  readonly entries: readonly UsageEntry[];
  /** Nodes whose children could not be listed. */
  readonly denied: readonly string[];
}

/**
 * Measures a whole tree, but keeps only the listed entries in memory. Rejects if the root does not exist or may not be
 * read.
 */
export async function measureUsage(
  session: ZooKeeperSession,
  root: string,
  { depth = 1, signal }: UsageOptions = {},
): Promise<Usage> {
  const denied: string[] = [];
  const entries: MutableUsageEntry[] = [];
  /** The listed nodes that contain the node read last. */
  const ancestors: MutableUsageEntry[] = [];
  for await (const { path, depth: level, stat, isDenied } of walk(session, root, { signal })) {
    ancestors.length = Math.min(ancestors.length, level);
    if (level <= depth) {
      const entry = { path, nodes: 0, ephemerals: 0, bytes: 0 };
      entries.push(entry);
      ancestors.push(entry);
    }
    for (const entry of ancestors) {
      entry.nodes += 1;
      entry.ephemerals += stat?.kind === 'ephemeral' ? 1 : 0;
      entry.bytes += stat?.dataLength ?? 0;
    }
    if (isDenied) denied.push(path);
  }
  const [rootEntry = { path: root, nodes: 0, ephemerals: 0, bytes: 0 }, ...below] = entries;
  below.sort((a, b) => b.bytes - a.bytes || b.nodes - a.nodes);
  return { root: rootEntry, entries: below, denied };
}

type MutableUsageEntry = { -readonly [Field in keyof UsageEntry]: UsageEntry[Field] };

/** The maximum number of subtrees to count on the server. Each count scans all znodes, about a million per second. */
const MAX_SERVER_COUNTS = 8;

/** Returns the usage sorted by the number of nodes. If there are few subtrees, the server counts them one at a time. */
export async function countUsage(session: ZooKeeperSession, root: string, options: UsageOptions): Promise<Usage> {
  const usage = (await countOnServer(session, root, options)) ?? (await measureUsage(session, root, options));
  return { ...usage, entries: usage.entries.toSorted((a, b) => b.nodes - a.nodes) };
}

async function countOnServer(
  session: ZooKeeperSession,
  root: string,
  { depth = 1, signal }: UsageOptions,
): Promise<Usage | undefined> {
  const counts = new Map<string, number>();
  const count = (path: string | null, nodes: number): void => {
    for (let ancestor = path; ancestor !== null && isWithin(root, ancestor); ancestor = parentPath(ancestor))
      counts.set(ancestor, (counts.get(ancestor) ?? 0) + nodes);
  };
  const subtrees: string[] = [];
  const walkOptions = { depth, signal };
  for await (const { path, depth: level, stat, isDenied } of walk(session, root, walkOptions)) {
    count(path, 1);
    if (level === depth && stat?.numChildren !== 0) subtrees.push(path);
    if (isDenied || subtrees.length > MAX_SERVER_COUNTS) return undefined;
  }
  for (const path of subtrees) {
    const below = await session.countBelow(path);
    if (below === null) return undefined;
    count(path, below);
  }
  const [rootEntry, ...entries] = Array.from(counts, ([path, nodes]) => ({ path, nodes, ephemerals: -1, bytes: -1 }));
  return rootEntry && { root: rootEntry, entries, denied: [] };
}
