/**
 * A subtree as it was at a moment, straight from the files. A server would not show which znodes are containers or
 * have a time to live, and would remove them meanwhile.
 */
import { ZkdError } from '../errors.js';
import { comparePaths, isReserved, isWithin, relativePath, type PastTree } from '../znodes/index.js';
import { copyData, formatHex, parentPath } from '../zookeeper/index.js';
import { toAcl } from '../zookeeper/jute/index.js';
import type { LoggedChange, StoredNode } from './formats/changes.js';
import { loadData, type DataVisitor, type LoadRequest } from './load-data.js';
import { formatStamp } from './log-point.js';
import type { DataSource, ReadContext } from './sources/data-source.js';

/** Collects a tree and the parents of its root. */
class Subtree implements DataVisitor {
  readonly nodes = new Map<string, StoredNode>();

  constructor(private readonly root: string) {}

  visit(change: LoggedChange): void {
    const { path } = change;
    if (change.type === 'created') this.#raiseCounter(parentPath(path), change.parentSequence ?? 0);
    const isRelated = isWithin(this.root, path) || isWithin(path, this.root);
    if (!isRelated || isReserved(path, null)) return;
    // A znode that was deleted while the snapshot was written may be missing already.
    const node = change.type === 'created' ? change : this.nodes.get(path);
    if (change.type === 'deleted' || !node) this.nodes.delete(path);
    else if (change.type === 'acl') this.nodes.set(path, { ...node, acl: change.acl });
    else this.nodes.set(path, { ...node, data: copyData(change.data) });
  }

  /** The snapshot may have a later number already. */
  #raiseCounter(path: string | null, nextSequence: number): void {
    const node = path === null ? undefined : this.nodes.get(path);
    if (node && nextSequence > node.nextSequence) this.nodes.set(node.path, { ...node, nextSequence });
  }
}

/** In the order of a walk. Rejects with `not-found` if the znode did not exist, or was ephemeral. */
export async function readPastTree(
  source: DataSource,
  root: string,
  request: LoadRequest,
  context: ReadContext,
): Promise<PastTree & { readonly zxid: string }> {
  const state = await loadData(source, request, () => new Subtree(root), context);
  const { nodes } = state.visitor;
  const own = nodes.get(root);
  if (!own || own.kind === 'ephemeral')
    throw new ZkdError(
      'not-found',
      `Znode "${root}" ${own ? 'was ephemeral' : 'did not exist'} at ${formatStamp(state)}`,
      {
        suggestions: ['Use "znode history" with the same files to see when it was created and deleted'],
        details: { path: root },
      },
    );
  const all = [...nodes.values()];
  const parents = all.filter(({ path }) => !isWithin(root, path));
  const records = all
    .filter(({ path }) => isWithin(root, path))
    .map(({ path, data, acl, kind, ttlMs, nextSequence }) => ({
      path: relativePath(root, path),
      data,
      acl: toAcl(acl),
      kind,
      ttlMs,
      stat: null,
      ...(nextSequence > 0 && { nextSequence }),
    }));
  return {
    records: records.sort((a, b) => comparePaths(a.path, b.path)),
    parentAcls: new Map(parents.map(({ path, acl }) => [path, toAcl(acl)])),
    zxid: formatHex(state.zxid),
  };
}
