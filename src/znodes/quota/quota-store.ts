/**
 * Reads quotas. ZooKeeper keeps the quota of `/a/b` in two children of `/zookeeper/quota/a/b`: one has the limits, and
 * the servers keep the usage in the other.
 */
import { hasReason, ZkdError } from '../../errors.js';
import {
  joinPath,
  nodeName,
  parentPath,
  unlessMissing,
  withoutChroot,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { accessDeniedError } from '../tree/failures.js';
import { isWithin, relativePath } from '../tree/tree-path.js';
import { walk } from '../tree/walk.js';
import { limitsOf, parseQuotaFields, type QuotaLimits } from './quota-format.js';

export const QUOTA_ROOT = '/zookeeper/quota';
export const LIMITS_NAME = 'zookeeper_limits';
export const USAGE_NAME = 'zookeeper_stats';

/** Access to the quotas, which are outside of every chroot. */
export interface QuotaStore {
  /** A session without a chroot. */
  readonly session: ZooKeeperSession;
  /** The chroot to which the user's paths are relative; `/` if there is none. */
  readonly chroot: string;
}

export interface QuotaUsage {
  /** The number of znodes, including the one that has the quota. */
  readonly count: number;
  readonly bytes: number;
}

export interface Quota {
  /** The path within the chroot, or null if the quota is on a parent of the chroot. */
  readonly path: string | null;
  /** The path including the chroot. */
  readonly serverPath: string;
  readonly limits: QuotaLimits;
  /** Null if the servers do not count the usage, because the znode for it is missing. */
  readonly usage: QuotaUsage | null;
}

/** Calls `work` with access to the quotas. If `session` has a chroot, that takes a second session. */
export function withQuotaStore<T>(session: ZooKeeperSession, work: (store: QuotaStore) => Promise<T>): Promise<T> {
  return withoutChroot(session, (rootSession) => work({ session: rootSession, chroot: session.chroot ?? '/' }));
}

export const quotaFolderOf = (serverPath: string): string => joinPath(QUOTA_ROOT, serverPath);
export const limitsPathOf = (serverPath: string): string => joinPath(quotaFolderOf(serverPath), LIMITS_NAME);
export const usagePathOf = (serverPath: string): string => joinPath(quotaFolderOf(serverPath), USAGE_NAME);

/** Returns the quotas that apply to any part of a tree: on its parents, on its root and below it, in tree order. */
export async function listQuotas(store: QuotaStore, path: string): Promise<Quota[]> {
  const quotas: Quota[] = [];
  for (const serverPath of await findQuotaPaths(store.session, joinPath(store.chroot, path))) {
    const quota = await readQuota(store, serverPath);
    if (quota) quotas.push(quota);
  }
  return quotas;
}

/** Returns the server paths of the quotas that {@link listQuotas} reads. */
export async function findQuotaPaths(session: ZooKeeperSession, serverPath: string): Promise<string[]> {
  const paths: string[] = [];
  for (let parent = parentPath(serverPath); parent !== null; parent = parentPath(parent)) {
    if (await session.exists(limitsPathOf(parent))) paths.unshift(parent);
  }
  try {
    for await (const { path, isDenied } of walk(session, quotaFolderOf(serverPath))) {
      if (isDenied) throw accessDeniedError('reading', path);
      if (nodeName(path) === LIMITS_NAME) paths.push(relativePath(QUOTA_ROOT, parentPath(path) ?? QUOTA_ROOT));
    }
  } catch (error) {
    if (!hasReason(error, 'no-node')) throw error;
  }
  return paths;
}

export async function readQuota(store: QuotaStore, serverPath: string): Promise<Quota | undefined> {
  const limitsPath = limitsPathOf(serverPath);
  const stored = await unlessMissing(store.session.get(limitsPath));
  if (!stored) return undefined;
  return {
    path: isWithin(store.chroot, serverPath) ? relativePath(store.chroot, serverPath) : null,
    serverPath,
    limits: limitsOf(parseQuotaFields(stored.data, limitsPath)),
    usage: await readUsage(store.session, serverPath),
  };
}

export async function readUsage(session: ZooKeeperSession, serverPath: string): Promise<QuotaUsage | null> {
  const usagePath = usagePathOf(serverPath);
  const stored = await unlessMissing(session.get(usagePath));
  if (!stored) return null;
  const { count, bytes } = limitsOf(parseQuotaFields(stored.data, usagePath));
  return { count: count ?? 0, bytes: bytes ?? 0 };
}

export function noQuotaError(path: string): ZkdError {
  return new ZkdError('not-found', `Znode "${path}" has no quota`, { details: { reason: 'no-quota', path } });
}
