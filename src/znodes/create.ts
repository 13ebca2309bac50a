/** Creates a node, with its parents if requested. */
import { hasReason, ZkdError } from '../errors.js';
import { parentPath, type CreateOptions, type ZooKeeperSession, describeMissingNode } from '../zookeeper/index.js';
import type { Suggestion } from '../runtime/text/suggestion.js';
import type { Risk } from './tree/risk.js';
import { isSecretUnder, listPathsToRoot, readAclsToRoot } from './tree/secrecy.js';

export interface CreateRequest extends CreateOptions {
  readonly path: string;
  readonly data: Uint8Array;
  /** Whether to create missing parents: persistent, empty and open to everybody. */
  readonly parents: boolean;
}

/**
 * Creates a node and returns its path, which for a sequential node ends with the server's number. Rejects with
 * `conflict` if the node exists, and with `not-found` if its parent does not. Parents that were created stay even if
 * the node itself cannot be created.
 */
export async function createNode(
  session: ZooKeeperSession,
  { path, data, parents, ...options }: CreateRequest,
): Promise<string> {
  try {
    return await session.create(path, data, options);
  } catch (error) {
    if (!hasReason(error, 'no-node')) throw error;
    if (!parents) throw parentMissingError(path, '--parents');
  }
  await createParents(session, path);
  return session.create(path, data, options);
}

/** Finds the risks of creating a node with the default ACL, which is open whatever the ACL of its parent is. */
export async function findCreationRisks(session: ZooKeeperSession, path: string, data: Uint8Array): Promise<Risk[]> {
  return data.length === 0 ? [] : findOpenChild(session, path);
}

/** Returns a risk if the nearest existing ancestor of a new, open node is closed. */
export async function findOpenChild(session: ZooKeeperSession, path: string): Promise<Risk[]> {
  const directParent = parentPath(path) ?? '/';
  const acls = await readAclsToRoot(session, directParent);
  const index = acls.findIndex((acl) => acl !== null);
  const parent = listPathsToRoot(directParent)[index];
  return parent !== undefined && isSecretUnder([acls[index] ?? undefined])
    ? [{ kind: 'open-child', parent, path }]
    : [];
}

/** Returns the error for a missing parent. It has no cause, because the server's error names the child instead. */
export function parentMissingError(path: string, suggestion: Suggestion): ZkdError {
  const parent = path.slice(0, path.lastIndexOf('/')) || '/';
  return new ZkdError('not-found', `Cannot create "${path}": "${parent}" does not exist`, {
    suggestions: [suggestion],
    details: { reason: 'no-node', path: parent },
  });
}

/**
 * Creates the missing parents of a path. It does not try to create the existing ones, because that request may be
 * denied. Another client may create the parents at the same time.
 */
export async function createParents(session: ZooKeeperSession, path: string): Promise<void> {
  const parent = parentPath(path);
  if (parent === null || parent === '/') return;
  if (await ensureNode(session, parent)) return;
  // Only a chroot can be missing above a top-level node.
  if (parentPath(parent) === '/') {
    throw new ZkdError('not-found', describeMissingNode('/', session.chroot), {
      suggestions: ['Create the chroot first'],
      details: { reason: 'no-node', path: '/' },
    });
  }
  await createParents(session, parent);
  if (await ensureNode(session, parent)) return;
  throw new ZkdError('conflict', `Cannot create "${path}": another client keeps creating and removing its parent`, {
    details: { reason: 'no-node', path: parent },
  });
}

/** Creates an empty node unless it exists. Returns false if the node's own parent is missing. */
async function ensureNode(session: ZooKeeperSession, path: string): Promise<boolean> {
  try {
    await session.create(path, new Uint8Array());
    return true;
  } catch (error) {
    if (hasReason(error, 'node-exists')) return true;
    if (hasReason(error, 'no-node')) return false;
    throw error;
  }
}
