/** Measures the number of nodes and bytes below each node, for `zkd znode du`. */
import { describeScans, isScanSlow, parentPath, type ZooKeeperSession } from '../../zookeeper/index.js';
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

export interface CountOptions {
  /** The number of znodes on the server, or null if it is unknown. */
  readonly serverZnodes: number | null;
  /** Called before a request that blocks the server. */
  readonly warn: (text: string) => void;
  readonly signal?: AbortSignal;
}

/** The maximum number of subtrees to count on the server. */
const MAX_SERVER_COUNTS = 8;
/** A subtree of up to this many nodes is read, if that saves a slow scan. */
const MAX_READ_NODES = 500;

/** Returns the usage sorted by the number of nodes. If there are few subtrees, the server counts them one at a time. */
export async function countUsage(
  session: ZooKeeperSession,
  root: string,
  options: UsageOptions & CountOptions,
): Promise<Usage> {
  const usage = (await countOnServer(session, root, options)) ?? (await measureUsage(session, root, options));
  return { ...usage, entries: usage.entries.toSorted((a, b) => b.nodes - a.nodes) };
}

/** Counts the nodes below a path. Returns null if that needs the server, and the server cannot count. */
export async function countDescendants(
  session: ZooKeeperSession,
  path: string,
  options: CountOptions,
): Promise<number | null> {
  if (isServerRoot(session, path)) return session.countBelow(path);
  const counts = await countSubtrees(session, [path], null, options);
  return counts?.get(path) ?? null;
}

const isServerRoot = (session: ZooKeeperSession, path: string): boolean => path === '/' && session.chroot === null;

async function countOnServer(
  session: ZooKeeperSession,
  root: string,
  options: UsageOptions & CountOptions,
): Promise<Usage | undefined> {
  const { depth = 1, serverZnodes, signal } = options;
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
  const listedBelowRoot = counts.size - 1;
  const total = isServerRoot(session, root) && isScanSlow(serverZnodes) ? serverZnodes - listedBelowRoot : null;
  const descendants = await countSubtrees(session, subtrees, total, options);
  if (!descendants) return undefined;
  for (const [path, nodes] of descendants) count(path, nodes);
  const [rootEntry, ...entries] = Array.from(counts, ([path, nodes]) => ({ path, nodes, ephemerals: -1, bytes: -1 }));
  return rootEntry && { root: rootEntry, entries, denied: [] };
}

/**
 * Counts the nodes below each path with as few slow scans as possible. `total` is the sum of the counts, if it is
 * known. Returns undefined if the server cannot count.
 */
async function countSubtrees(
  session: ZooKeeperSession,
  paths: readonly string[],
  total: number | null,
  { serverZnodes, warn, signal }: CountOptions,
): Promise<Map<string, number> | undefined> {
  const isSlow = isScanSlow(serverZnodes);
  const counts = isSlow ? await readSmallSubtrees(session, paths, signal) : new Map<string, number>();
  const scanned = paths.filter((path) => !counts.has(path));
  const derived = total === null ? undefined : scanned.pop();
  if (isSlow && scanned.length > 0) warn(describeScans(serverZnodes, scanned.length));
  for (const path of scanned) {
    const nodes = await session.countBelow(path);
    if (nodes === null) return undefined;
    counts.set(path, nodes);
  }
  if (total === null || derived === undefined) return counts;
  const others = [...counts.values()].reduce((sum, nodes) => sum + nodes, 0);
  // The tree may have changed between the counts.
  return counts.set(derived, Math.max(total - others, 0));
}

async function readSmallSubtrees(
  session: ZooKeeperSession,
  paths: readonly string[],
  signal: AbortSignal | undefined,
): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  for (const path of paths) {
    const nodes = await readIfSmall(session, path, signal);
    if (nodes !== undefined) counts.set(path, nodes);
  }
  return counts;
}

/** Counts the nodes below a path by reading them. Returns undefined if there are too many, or some may not be read. */
async function readIfSmall(
  session: ZooKeeperSession,
  path: string,
  signal: AbortSignal | undefined,
): Promise<number | undefined> {
  // The walk would list the children of its root, however many there are.
  const root = await session.exists(path);
  if (!root || root.numChildren > MAX_READ_NODES) return undefined;
  let nodes = 0;
  for await (const { stat, isDenied } of walk(session, path, { signal })) {
    nodes += stat?.numChildren ?? 0;
    if (isDenied || nodes > MAX_READ_NODES) return undefined;
  }
  return nodes;
}
