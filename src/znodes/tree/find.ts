/** Finds nodes in a tree. */
import { ZkdError } from '../../errors.js';
import type { NodeKind, Stat, ZooKeeperSession } from '../../zookeeper/index.js';
import { nodeName } from '../../zookeeper/index.js';
import { decompress } from '../compressed.js';
import { accessDeniedError, Failures } from './failures.js';
import { walk, type WalkedNode } from './walk.js';

type Bounds = readonly [min: number | undefined, max: number | undefined];

const isWithinBounds = (value: number, bounds?: Bounds): boolean =>
  value >= (bounds?.[0] ?? 0) && value <= (bounds?.[1] ?? Infinity);

/** The conditions of a search. A node must match all of them. */
export interface FindQuery {
  /** A pattern that may match anywhere in the last part of the path. */
  readonly name?: RegExp;
  /** A pattern that may match anywhere in the data, which is decompressed and read as UTF-8. */
  readonly data?: RegExp;
  readonly kind?: NodeKind;
  /** The minimum and maximum number of stored bytes. */
  readonly size?: Bounds;
  readonly children?: Bounds;
  /** The session that owns an ephemeral node, as `0x...`. */
  readonly owner?: string;
  /** Maximum number of levels below the root. */
  readonly depth?: number;
}

export interface FoundNode {
  readonly path: string;
  readonly stat: Stat;
}

/**
 * Yields the nodes that match the query, including the root, in tree order. Reads data only if the query needs
 * it. Nodes that may not be read or listed are reported at the end in a `partial` error.
 */
export async function* findNodes(
  session: ZooKeeperSession,
  root: string,
  query: FindQuery,
  { signal }: { readonly signal?: AbortSignal } = {},
): AsyncGenerator<FoundNode, void, undefined> {
  const failures = new Failures();
  const name = query.name && withoutStatefulFlags(query.name);
  const data = query.data && withoutStatefulFlags(query.data);
  const limits = { ...(query.depth !== undefined && { depth: query.depth }), ...(signal && { signal }) };
  let visitedCount = 0;
  for await (const node of walk(session, root, { withData: data !== undefined, ...limits })) {
    const { path, stat } = node;
    visitedCount += 1;
    if (node.isDenied) failures.add(path, accessDeniedError('reading data and children', path));
    if (!stat || !isWithinBounds(stat.dataLength, query.size) || !isWithinBounds(stat.numChildren, query.children))
      continue;
    if (query.kind !== undefined && stat.kind !== query.kind) continue;
    if (query.owner !== undefined && stat.ephemeralOwner !== query.owner) continue;
    if (name && !name.test(nodeName(path))) continue;
    try {
      if (data && !matchesData(node, data)) continue;
    } catch (error) {
      if (!(error instanceof ZkdError)) throw error;
      failures.add(path, error);
      continue;
    }
    yield { path, stat };
  }
  failures.throwIfAny('read completely', visitedCount, { looked: visitedCount });
}

function matchesData({ path, data }: WalkedNode, pattern: RegExp): boolean {
  if (!data) return false;
  return pattern.test(decompress(path, data).data.toString());
}

/** Removes the flags `g` and `y`, with which a search continues where the last match ended. */
function withoutStatefulFlags({ source, flags }: RegExp): RegExp {
  return new RegExp(source, flags.replaceAll(/[gy]/g, ''));
}
