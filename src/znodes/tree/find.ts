/** Finds nodes in a tree. */
import { ZkdError } from '../../errors.js';
import { urlDecodeName } from '../../runtime/text/url-decode.js';
import type { NodeKind, Stat, ZooKeeperSession } from '../../zookeeper/index.js';
import { nodeName } from '../../zookeeper/index.js';
import { decompress } from '../compressed.js';
import { accessDeniedError, Failures } from './failures.js';
import { findMatchingLines, type MatchingLines } from './matching-lines.js';
import { walk, type WalkedNode } from './walk.js';

type Bounds = readonly [min: number | undefined, max: number | undefined];

const isWithinBounds = (value: number, bounds?: Bounds): boolean =>
  value >= (bounds?.[0] ?? 0) && value <= (bounds?.[1] ?? Infinity);

/** The conditions of a search. A node must match all of them. */
export interface FindQuery {
  /** A pattern that may match anywhere in the last part of the path. */
  readonly name?: RegExp;
  /** Whether `name` applies to the URL-decoded name. */
  readonly decodesNames?: boolean;
  /** A pattern that may match anywhere in the data, which is decompressed and read as UTF-8. */
  readonly data?: RegExp;
  readonly kind?: NodeKind;
  /** The minimum and maximum number of stored bytes. */
  readonly size?: Bounds;
  readonly children?: Bounds;
  /** The earliest and the latest time of the last write, in milliseconds since 1970. */
  readonly modified?: Bounds;
  /** The session that owns an ephemeral node, as `0x...`. */
  readonly owner?: string;
  /** Maximum number of levels below the root. */
  readonly depth?: number;
}

export interface FindOptions {
  readonly signal?: AbortSignal;
  /** Whether to add the lines that match `data` to each result. */
  readonly withLines?: boolean;
  /** Returns true for nodes to omit together with everything below them. */
  readonly skip?: (path: string) => boolean;
  /** Called for each node that could be read, whether it matches or not. */
  readonly onVisit?: (path: string, stat: Stat) => void;
  /** Called for each node that could not be read completely. If it is set, these nodes cause no error. */
  readonly onUnreadable?: (path: string, error: ZkdError) => void;
}

export interface FoundNode extends Partial<MatchingLines> {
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
  { signal, withLines = false, skip, onVisit, onUnreadable }: FindOptions = {},
): AsyncGenerator<FoundNode, void, undefined> {
  const failures = new Failures();
  const report = onUnreadable ?? ((path: string, error: ZkdError): void => failures.add(path, error));
  const name = query.name && withoutStatefulFlags(query.name);
  const data = query.data && withoutStatefulFlags(query.data);
  const walkOptions = { withData: data !== undefined, depth: query.depth, signal, skip };
  let visitedCount = 0;
  for await (const node of walk(session, root, walkOptions)) {
    const { path, stat } = node;
    visitedCount += 1;
    if (node.isDenied) report(path, accessDeniedError('reading data and children', path));
    if (!stat) continue;
    onVisit?.(path, stat);
    if (!matchesStat(stat, query)) continue;
    if (name && !name.test(query.decodesNames ? urlDecodeName(nodeName(path)) : nodeName(path))) continue;
    if (!data) {
      yield { path, stat };
      continue;
    }
    const content = readContent(node, report);
    if (content && data.test(content.toString()))
      yield { path, stat, ...(withLines && findMatchingLines(content, data)) };
  }
  failures.throwIfAny('read completely', visitedCount, { looked: visitedCount });
}

/** Whether the time of the node's last write meets the query. */
export function matchesAge({ mtime }: Stat, { modified }: FindQuery): boolean {
  return !modified || isWithinBounds(Date.parse(mtime), modified);
}

function matchesStat(stat: Stat, query: FindQuery): boolean {
  if (query.kind !== undefined && stat.kind !== query.kind) return false;
  if (query.owner !== undefined && stat.ephemeralOwner !== query.owner) return false;
  if (!isWithinBounds(stat.dataLength, query.size)) return false;
  return isWithinBounds(stat.numChildren, query.children) && matchesAge(stat, query);
}

/** Returns the decompressed data, or undefined if it may not be read or is too large. */
function readContent({ path, data }: WalkedNode, report: (path: string, error: ZkdError) => void): Buffer | undefined {
  try {
    return data ? decompress(path, data).data : undefined;
  } catch (error) {
    if (!(error instanceof ZkdError)) throw error;
    report(path, error);
    return undefined;
  }
}

/** Removes the flags `g` and `y`, with which a search continues where the last match ended. */
function withoutStatefulFlags({ source, flags }: RegExp): RegExp {
  return new RegExp(source, flags.replaceAll(/[gy]/g, ''));
}
