/** Moves the quotas of a tree, which ZooKeeper keeps by path and would leave behind. */
import { hasReason, messageOf, ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { checkDepth, joinPath, type ZooKeeperSession } from '../../zookeeper/index.js';
import { checkQuotaPath, planQuotaRemoval, planQuotaUpdate } from '../quota/change-quota.js';
import { LIMIT_NAMES } from '../quota/quota-format.js';
import {
  findQuotaPaths,
  limitsPathOf,
  listQuotas,
  quotaFolderOf,
  readQuota,
  withQuotaStore,
  type QuotaStore,
} from '../quota/quota-store.js';
import { readStat } from '../tree/removal-guard.js';
import { listPathsToRoot } from '../tree/secrecy.js';
import { absolutePath, isWithin, relativePath } from '../tree/tree-path.js';
import type { MovePaths } from './marker.js';
import { ChildPermissions } from './permissions.js';

export interface QuotaMove {
  /** The znodes of the source that have a quota. Null if the quotas may not be read. */
  readonly paths: readonly string[] | null;
  /** Moves the quotas. Call it when the znodes are at their new paths. Rejects with `partial`. */
  readonly apply: () => Promise<void>;
}

/** Rejects with `refused` if the tree has a quota that cannot be moved. */
export async function planQuotaMove(session: ZooKeeperSession, move: MovePaths): Promise<QuotaMove> {
  const plan = async (store: QuotaStore): Promise<string[]> => {
    const paths = await findQuotasWithin(store, move.from);
    for (const path of paths) await checkMovable(store, path, newPathOf(move, path));
    return paths;
  };
  const isDenied = (error: unknown): boolean => hasReason(error, 'no-auth');
  const paths = await withQuotaStore(session, plan).catch(
    ignoreError('Most trees have no quota, so the move only warns', { only: isDenied, fallback: null }),
  );
  const apply = async (): Promise<void> => {
    if (!paths?.length) return;
    await withQuotaStore(session, async (store) => {
      for (const path of paths) await moveQuota(store, path, newPathOf(move, path));
    }).catch((error: unknown) => Promise.reject(leftBehindError(move, error)));
  };
  return { paths, apply };
}

const newPathOf = ({ from, to }: MovePaths, path: string): string => absolutePath(to, relativePath(from, path));

/** Includes the quotas that have outlived their znodes, because they apply to new znodes at those paths. */
async function findQuotasWithin({ session, chroot }: QuotaStore, root: string): Promise<string[]> {
  const serverRoot = joinPath(chroot, root);
  const paths = await findQuotaPaths(session, serverRoot);
  return paths.filter((path) => isWithin(serverRoot, path)).map((path) => relativePath(chroot, path));
}

async function checkMovable(store: QuotaStore, path: string, newPath: string): Promise<void> {
  const newServerPath = joinPath(store.chroot, newPath);
  checkQuotaPath(store, newPath, newServerPath);
  checkDepth(limitsPathOf(newServerPath), null);
  const obstacle = await findObstacle(store, joinPath(store.chroot, path), newPath);
  if (obstacle === undefined) return;
  throw new ZkdError('refused', `Cannot move the quota of "${path}" to "${newPath}": ${obstacle}`, {
    details: { path, override: null },
    suggestions: [advice`To move the tree without its quota, first run ${cmd`zkd znode quota rm ${path}`}`],
  });
}

async function findObstacle(store: QuotaStore, serverPath: string, newPath: string): Promise<string | undefined> {
  const newServerPath = joinPath(store.chroot, newPath);
  const quota = await readQuota(store, serverPath);
  for (const other of await listQuotas(store, newPath)) {
    const hasSameLimits = LIMIT_NAMES.every((name) => other.limits[name] === quota?.limits[name]);
    // An interrupted move may have set the new quota already.
    if (other.serverPath !== newServerPath || !hasSameLimits) return `"${other.serverPath}" already has another one`;
  }
  const permissions = new ChildPermissions(store.session);
  const mayCreate = await permissions.allows('create', await findNearestFolder(store.session, newServerPath));
  const mayRemove = await permissions.allows('delete', quotaFolderOf(serverPath));
  return mayCreate && mayRemove ? undefined : 'access control denies changing quotas';
}

async function findNearestFolder(session: ZooKeeperSession, serverPath: string): Promise<string> {
  for (const path of listPathsToRoot(quotaFolderOf(serverPath))) {
    if ((await readStat(session, path)) !== null) return path;
  }
  return '/';
}

async function moveQuota(store: QuotaStore, path: string, newPath: string): Promise<void> {
  const quota = await readQuota(store, joinPath(store.chroot, path));
  if (!quota) return;
  const update = await planQuotaUpdate(store, newPath, quota.limits, { allowsMissing: true });
  await update.apply();
  const removal = await planQuotaRemoval(store, path, []);
  await removal.apply();
}

function leftBehindError({ from, to }: MovePaths, cause: unknown): ZkdError {
  return new ZkdError('partial', `"${from}" was moved to "${to}", but not all of its quotas: ${messageOf(cause)}`, {
    cause,
    details: { from, to },
    suggestions: [cmd`zkd znode quota get ${from}`, cmd`zkd znode quota get ${to}`],
  });
}
