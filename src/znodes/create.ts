/** Creates a node, with its parents if requested. */
import { hasReason, ZkdError } from '../errors.js';
import {
  parentPath,
  type AclEntry,
  type CreateOptions,
  type ZooKeeperSession,
  describeMissingNode,
} from '../zookeeper/index.js';
import type { Suggestion } from '../runtime/text/suggestion.js';
import { inheritAcl, type InheritanceOptions } from './transfer/inherit-acl.js';

export interface CreateRequest extends CreateOptions {
  readonly path: string;
  readonly data: Uint8Array;
  /** Whether to create missing parents, which are persistent and empty. */
  readonly parents: boolean;
  /** The ACL of those parents. By default, they are open to everybody. */
  readonly parentAcl?: readonly AclEntry[];
}

/**
 * Creates a node and returns its path, which for a sequential node ends with the server's number. Rejects with
 * `conflict` if the node exists, and with `not-found` if its parent does not. Parents that were created stay even if
 * the node itself cannot be created.
 */
export async function createNode(
  session: ZooKeeperSession,
  { path, data, parents, parentAcl, ...options }: CreateRequest,
): Promise<string> {
  try {
    return await session.create(path, data, options);
  } catch (error) {
    if (!hasReason(error, 'no-node')) throw error;
    if (!parents) throw parentMissingError(path, '--parents');
  }
  await createParents(session, path, parentAcl);
  return session.create(path, data, options);
}

/**
 * Returns the ACLs for a node that the user creates, and for its missing parents. The parents inherit theirs, and so
 * does the node unless `acl` is set. Rejects with `refused` if that is impossible.
 */
export async function chooseAcls(
  session: ZooKeeperSession,
  { path, acl, parents }: Pick<CreateRequest, 'path' | 'acl' | 'parents'>,
  options?: Omit<InheritanceOptions, 'fallback'>,
): Promise<Pick<CreateRequest, 'acl' | 'parentAcl'>> {
  if (!acl) {
    const inherited = await inheritAcl(session, path, options);
    return { acl: inherited, parentAcl: inherited };
  }
  if (!parents) return { acl };
  return { acl, parentAcl: await inheritAcl(session, parentPath(path) ?? '/', { fallback: acl, mayExist: true }) };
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
export async function createParents(session: ZooKeeperSession, path: string, acl: CreateOptions['acl']): Promise<void> {
  const parent = parentPath(path);
  if (parent === null || parent === '/') return;
  if (await ensureNode(session, parent, acl)) return;
  // Only a chroot can be missing above a top-level node.
  if (parentPath(parent) === '/') {
    throw new ZkdError('not-found', describeMissingNode('/', session.chroot), {
      suggestions: ['Create the chroot first'],
      details: { reason: 'no-node', path: '/' },
    });
  }
  await createParents(session, parent, acl);
  if (await ensureNode(session, parent, acl)) return;
  throw new ZkdError('conflict', `Cannot create "${path}": another client keeps creating and removing its parent`, {
    details: { reason: 'no-node', path: parent },
  });
}

/** Creates an empty node unless it exists. Returns false if the node's own parent is missing. */
async function ensureNode(session: ZooKeeperSession, path: string, acl: CreateOptions['acl']): Promise<boolean> {
  try {
    await session.create(path, new Uint8Array(), { acl });
    return true;
  } catch (error) {
    if (hasReason(error, 'node-exists')) return true;
    if (hasReason(error, 'no-node')) return false;
    throw error;
  }
}
