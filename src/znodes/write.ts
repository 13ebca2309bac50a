/** Writes the data of a single node. */
import { hasReason, ZkdError } from '../errors.js';
import {
  checkDepth,
  parentPath,
  requestSize,
  requestTooLargeError,
  type AclEntry,
  type Stat,
  type ZooKeeperSession,
} from '../zookeeper/index.js';
import { chooseAcls, createParents, parentMissingError } from './create.js';
import { readStat } from './tree/removal-guard.js';
import { checkVersion } from './tree/revision.js';

export interface WriteRequest {
  readonly path: string;
  readonly data: Uint8Array;
  /** The version that the node must have, if any. */
  readonly version: number | undefined;
  /** Whether to create the node if it is missing. This cannot be combined with a version. */
  readonly create: boolean;
  /** Whether `create` also creates missing parents, which are persistent and empty. */
  readonly parents?: boolean;
  /** The ACL of a new node. By default, it inherits that of its parent. */
  readonly acl?: readonly AclEntry[] | undefined;
}

export interface WriteResult {
  readonly path: string;
  /** Whether the node was created. */
  readonly created: boolean;
  readonly stat: Stat;
}

/** Maximum number of attempts if another client keeps creating and removing the node. */
const MAX_ATTEMPTS = 5;

/**
 * Writes the data. Rejects with `not-found` if the node does not exist and `create` is not set, and with `conflict` if
 * it has another version.
 */
export async function writeNode(
  session: ZooKeeperSession,
  { path, data, version, create, parents = false, acl }: WriteRequest,
): Promise<WriteResult> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return { path, created: false, stat: await session.set(path, data, { version }) };
    } catch (error) {
      if (!hasReason(error, 'no-node') || (create && attempt === MAX_ATTEMPTS)) throw error;
      if (!create) throw nodeMissingError(path, version, error);
    }
    const acls = await chooseAcls(session, { path, acl, parents }, { acceptsAcl: true });
    try {
      return { path, created: true, stat: await session.createWithStat(path, data, acls.acl) };
    } catch (error) {
      if (hasReason(error, 'node-exists')) continue;
      if (!hasReason(error, 'no-node')) throw error;
      if (!parents) throw parentMissingError(path, '--parents');
    }
    await createParents(session, path, acls.parentAcl);
  }
}

/**
 * Predicts the result of {@link writeNode} without writing, and rejects in the same cases, except for missing
 * permissions. The result has the current stat, or a placeholder if the node would be created.
 */
export async function previewWrite(
  session: ZooKeeperSession,
  { path, data, version, create, parents = false, acl }: WriteRequest,
): Promise<WriteResult> {
  const size = requestSize(`${session.chroot ?? ''}${path}`, data);
  if (!(await session.acceptsRequestSize(size))) throw requestTooLargeError({ verb: 'set', path }, size);
  const stat = await session.exists(path);
  if (stat) {
    checkVersion(path, version, stat.version);
    return { path, created: false, stat };
  }
  if (!create) throw nodeMissingError(path, version);
  checkDepth(path, session.chroot);
  const parent = parents ? await readNearestAncestor(session, path) : await readStat(session, parentPath(path) ?? '/');
  if (parent === null) throw parentMissingError(path, '--parents');
  if (parent !== 'denied' && parent.kind === 'ephemeral') {
    throw new ZkdError('conflict', `Znode "${path}" cannot be created: its parent is ephemeral`, {
      details: { reason: 'no-children-for-ephemerals', path },
    });
  }
  await chooseAcls(session, { path, acl, parents }, { acceptsAcl: true });
  return { path, created: true, stat: placeholderStat(data.length) };
}

/** Returns the stat of a new node, without the zxids that only a server can assign. */
function placeholderStat(dataLength: number): Stat {
  const now = new Date().toISOString();
  const zxids = { czxid: '0x0', mzxid: '0x0', pzxid: '0x0' };
  const versions = { version: 0, cversion: 0, aversion: 0 };
  const kind = { ephemeralOwner: null, kind: 'persistent', ttlMs: null } as const;
  return { ...zxids, ctime: now, mtime: now, ...versions, ...kind, dataLength, numChildren: 0 };
}

/** Returns the stat of the nearest ancestor that exists. Null if not even the root exists, as with a new chroot. */
async function readNearestAncestor(session: ZooKeeperSession, path: string): ReturnType<typeof readStat> {
  const parent = parentPath(path);
  if (parent === null) return null;
  return (await readStat(session, parent)) ?? readNearestAncestor(session, parent);
}

function nodeMissingError(path: string, version: number | undefined, cause?: unknown): ZkdError {
  return new ZkdError('not-found', `Cannot write to znode "${path}": it does not exist`, {
    cause,
    suggestions: [
      version === undefined
        ? '--parents, which creates it and any missing parents'
        : 'To create it, use --parents instead of --version',
    ],
    details: { reason: 'no-node', path },
  });
}
