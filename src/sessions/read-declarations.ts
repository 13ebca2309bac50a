/** Reads the information that clients have written about themselves into their ephemeral nodes. */
import { ZkdError } from '../errors.js';
import { forEachConcurrently } from '../runtime/async/work-pool.js';
import type { ZooKeeperSession } from '../zookeeper/index.js';
import { readDeclaration } from './declared-owner.js';
import type { DeclaredOwner } from './owner.js';

const AT_ONCE = 64;
/** Clients write it into all of their nodes, so a few are enough. */
const NODES_EACH = 2;

/** Returns the information by session. Skips nodes that no longer exist or may not be read. */
export async function readDeclarations(
  session: ZooKeeperSession,
  ephemerals: ReadonlyMap<string, readonly string[]>,
): Promise<ReadonlyMap<string, DeclaredOwner>> {
  const declared = new Map<string, DeclaredOwner>();
  const nodes = Array.from(ephemerals, ([owner, paths]) =>
    paths.slice(0, NODES_EACH).map((path) => ({ owner, path })),
  ).flat();
  await forEachConcurrently(nodes, AT_ONCE, async ({ owner, path }) => {
    try {
      const found = readDeclaration((await session.get(path)).data);
      if (found) declared.set(owner, found);
    } catch (error) {
      if (!(error instanceof ZkdError) || error.code === 'zookeeper-unavailable') throw error;
    }
  });
  return declared;
}
