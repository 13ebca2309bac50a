/**
 * Determines which keys are secret. A key is secret unless everyone can read its znode and all ancestors up to the root
 * of the configuration. ZooKeeper does not inherit ACLs, so a znode below a restricted one may be open by mistake. Its
 * key still counts as secret.
 */
import { hasReason } from '../../../errors.js';
import { forEachConcurrently } from '../../../runtime/async/work-pool.js';
import { isWorldReadable, parentPath, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { foldersOf, keyOfPath } from './keys.js';
import type { Configuration } from './read.js';
import { readTree, withFolders } from './tree.js';

const MAX_CONCURRENT_READS = 256;

export interface SecretsRequest {
  readonly root: string;
  readonly keys: readonly string[];
  /** Keys that were already read, whose paths need not be searched. */
  readonly known?: ReadonlyMap<string, { readonly path: string }>;
}

/** Returns the keys that are secret, or would be if they existed. A key counts as secret if an ACL cannot be read. */
export async function findSecrets(
  session: ZooKeeperSession,
  { root, keys, known }: SecretsRequest,
): Promise<ReadonlySet<string>> {
  const pathsOf = await findPaths(session, root, withFolders(keys.filter((key) => !known?.has(key))));
  const nodesOf = (key: string): string[] => {
    const path = known?.get(key)?.path;
    return path === undefined ? [key, ...foldersOf(key)].flatMap(pathsOf) : pathsUpTo(root, path);
  };
  const restricted = new Set<string>();
  await forEachConcurrently([...new Set([root, ...keys.flatMap(nodesOf)])], MAX_CONCURRENT_READS, async (path) => {
    if (await isRestricted(session, path)) restricted.add(path);
  });
  return new Set(keys.filter((key) => [root, ...nodesOf(key)].some((path) => restricted.has(path))));
}

/** Finds the nodes with these names, including those that are not readable. */
async function findPaths(
  session: ZooKeeperSession,
  root: string,
  names: ReadonlySet<string>,
): Promise<(name: string) => readonly string[]> {
  if (names.size === 0) return () => [];
  const tree = await readTree(session, { root, shouldRead: (name) => names.has(name) });
  return (name) => [
    ...tree.nodesNamed(name).map(({ path }) => path),
    ...tree.denied.filter((path) => keyOfPath(root, path) === name),
  ];
}

/** Returns the path and all its parents below the root. */
function pathsUpTo(root: string, path: string): string[] {
  const paths: string[] = [];
  for (
    let ancestor: string | null = path;
    ancestor !== null && ancestor.length > root.length;
    ancestor = parentPath(ancestor)
  )
    paths.push(ancestor);
  return paths;
}

/** Whether any key of the configuration is secret. Reads the ACL of each key's znode and of each ancestor only once. */
export async function hasSecrets(session: ZooKeeperSession, { root, keys: known }: Configuration): Promise<boolean> {
  return (await findSecrets(session, { root, keys: [...known.keys()], known })).size > 0;
}

async function isRestricted(session: ZooKeeperSession, path: string): Promise<boolean> {
  try {
    const { acl } = await session.getAcl(path);
    return !isWorldReadable(acl);
  } catch (error) {
    if (hasReason(error, 'no-node')) return false;
    if (hasReason(error, 'no-auth')) return true;
    throw error;
  }
}
