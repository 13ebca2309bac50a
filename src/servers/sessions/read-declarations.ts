/** Reads the information that clients have written about themselves into their ephemeral nodes. */
import { ZkdError } from '../../errors.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { readDeclaration } from './declared-owner.js';
import type { DeclaredOwner } from './owner.js';
import { logIgnoredError } from '../../runtime/ignore-error.js';

const MAX_CONCURRENT_READS = 64;
/** A client writes the same information into all of its nodes, so reading a few is enough. */
const MAX_NODES_PER_SESSION = 2;

/** Returns what each client wrote about itself, by session. Skips nodes that no longer exist or may not be read. */
export async function readDeclarations(
  session: ZooKeeperSession,
  ephemerals: ReadonlyMap<string, readonly string[]>,
): Promise<ReadonlyMap<string, DeclaredOwner>> {
  const declared = new Map<string, DeclaredOwner>();
  const nodes = Array.from(ephemerals, ([owner, paths]) =>
    paths.slice(0, MAX_NODES_PER_SESSION).map((path) => ({ owner, path })),
  ).flat();
  await forEachConcurrently(nodes, MAX_CONCURRENT_READS, async ({ owner, path }) => {
    try {
      const declaration = readDeclaration((await session.get(path)).data);
      if (declaration) declared.set(owner, declaration);
    } catch (error) {
      if (!(error instanceof ZkdError) || error.code === 'zookeeper-unavailable') throw error;
      logIgnoredError('The node may be gone or unreadable', error);
    }
  });
  return declared;
}
