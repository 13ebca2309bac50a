/** Plans changes of quotas, with the same znodes and rules as `setquota` and `delquota` of zkCli.sh. */
import { hasReason, ZkdError } from '../../errors.js';
import { ignoreError } from '../../runtime/ignore-error.js';
import { cmd } from '../../runtime/text/suggestion.js';
import {
  checkDepth,
  joinPath,
  OPEN_ACL,
  parentPath,
  unlessMissing,
  type TransactionStep,
  type ZooKeeperSession,
} from '../../zookeeper/index.js';
import { createNode } from '../create.js';
import { readStat } from '../tree/removal-guard.js';
import { isReserved, isWithin, relativePath } from '../tree/tree-path.js';
import {
  formatQuotaFields,
  limitsOf,
  NO_LIMITS,
  parseQuotaFields,
  withLimits,
  type LimitChanges,
  type LimitName,
  type QuotaLimits,
} from './quota-format.js';
import {
  findQuotaPaths,
  LIMITS_NAME,
  limitsPathOf,
  noQuotaError,
  QUOTA_ROOT,
  quotaFolderOf,
  readUsage,
  USAGE_NAME,
  usagePathOf,
  type QuotaStore,
  type QuotaUsage,
} from './quota-store.js';

export interface QuotaChange {
  readonly serverPath: string;
  /** The limits after the change. All are null if the quota is removed. */
  readonly limits: QuotaLimits;
  /** Makes the change, and returns the usage if the quota still exists. Fails if the quota has changed meanwhile. */
  apply(): Promise<QuotaUsage | null>;
}

/** The servers replace these numbers when the znode is created. */
const INITIAL_USAGE = Buffer.from('count=0,bytes=0');

/** Plans to set some limits of a quota, and to keep the others. Only `allowsMissing` accepts a missing znode. */
export async function planQuotaUpdate(
  store: QuotaStore,
  path: string,
  changes: LimitChanges,
  { allowsMissing = false }: { readonly allowsMissing?: boolean } = {},
): Promise<QuotaChange> {
  const { session } = store;
  const serverPath = joinPath(store.chroot, path);
  checkQuotaPath(store, path, serverPath);
  await session.sync('/');
  if (!allowsMissing && (await readStat(session, serverPath)) === null)
    throw new ZkdError('not-found', `Znode "${path}" does not exist`, { details: { reason: 'no-node', path } });
  await rejectNesting(store, path, serverPath);

  const limitsPath = limitsPathOf(serverPath);
  const usagePath = usagePathOf(serverPath);
  const stored = await unlessMissing(session.get(limitsPath));
  if (!stored) checkDepth(limitsPath, null);
  const hasUsage = (await session.exists(usagePath)) !== null;
  const fields = withLimits(stored ? parseQuotaFields(stored.data, limitsPath) : NO_LIMITS, changes);
  const data = formatQuotaFields(fields);
  const steps: TransactionStep[] = [];
  if (stored) steps.push({ kind: 'set', path: limitsPath, data, version: stored.stat.version });
  else steps.push({ kind: 'create', path: limitsPath, data, acl: OPEN_ACL });
  // The servers count the tree when the usage znode is created, and keep it up to date only while the limits exist.
  if (hasUsage && !stored) steps.push({ kind: 'delete', path: usagePath });
  if (!hasUsage || !stored) steps.push({ kind: 'create', path: usagePath, data: INITIAL_USAGE, acl: OPEN_ACL });
  return {
    serverPath,
    limits: limitsOf(fields),
    async apply() {
      if (!stored) await createFolder(session, quotaFolderOf(serverPath));
      await session.transact(steps);
      return readUsage(session, serverPath);
    },
  };
}

/** Plans to remove the named limits, or all if none is named. A quota without limits is removed. */
export async function planQuotaRemoval(
  { session, chroot }: QuotaStore,
  path: string,
  names: readonly LimitName[],
): Promise<QuotaChange> {
  const serverPath = joinPath(chroot, path);
  const limitsPath = limitsPathOf(serverPath);
  const usagePath = usagePathOf(serverPath);
  await session.sync('/');
  const stored = await unlessMissing(session.get(limitsPath));
  if (!stored) throw noQuotaError(path);
  const { version } = stored.stat;
  const changes: LimitChanges = Object.fromEntries(names.map((name) => [name, null]));
  const fields = names.length === 0 ? NO_LIMITS : withLimits(parseQuotaFields(stored.data, limitsPath), changes);
  const limits = limitsOf(fields);
  const update = async (): Promise<QuotaUsage | null> => {
    await session.set(limitsPath, formatQuotaFields(fields), { version });
    return readUsage(session, serverPath);
  };
  const remove = async (): Promise<null> => {
    const steps: TransactionStep[] = [{ kind: 'delete', path: limitsPath, version }];
    if (await session.exists(usagePath)) steps.push({ kind: 'delete', path: usagePath });
    await session.transact(steps);
    await removeEmptyFolders(session, quotaFolderOf(serverPath));
    return null;
  };
  const hasLimits = Object.values(limits).some((limit) => limit !== null);
  return { serverPath, limits, apply: hasLimits ? update : remove };
}

export function checkQuotaPath({ session }: QuotaStore, path: string, serverPath: string): void {
  const problem = session.isKeeper ? 'ClickHouse Keeper has no quotas' : findPathProblem(serverPath);
  if (problem === undefined) return;
  throw new ZkdError('refused', `Znode "${path}" cannot have a quota: ${problem}`, {
    details: { path, override: null },
  });
}

function findPathProblem(serverPath: string): string | undefined {
  if (serverPath === '/') return 'ZooKeeper does not support one on the root';
  if (isReserved(serverPath)) return 'ZooKeeper keeps its own data there';
  const reservedName = [LIMITS_NAME, USAGE_NAME].find((name) => serverPath.includes(`/${name}`));
  return reservedName && `ZooKeeper would mistake "${reservedName}" in its path for a part of a quota`;
}

/** Rejects a quota above or below another one, because the servers count each znode only for the nearest quota. */
async function rejectNesting({ session, chroot }: QuotaStore, path: string, serverPath: string): Promise<void> {
  const other = (await findQuotaPaths(session, serverPath)).find((found) => found !== serverPath);
  if (other === undefined) return;
  const otherName = isWithin(chroot, other) ? `"${relativePath(chroot, other)}"` : `"${other}", above the chroot,`;
  throw new ZkdError('conflict', `Quotas cannot be nested: ${otherName} already has one, so "${path}" cannot`, {
    details: { reason: 'nested-quota', path, serverPath: other },
    suggestions: [cmd`zkd znode quota get ${path}`],
  });
}

async function createFolder(session: ZooKeeperSession, path: string): Promise<void> {
  const isPresent = (error: unknown): boolean => hasReason(error, 'node-exists');
  await createNode(session, { path, data: Buffer.alloc(0), parents: true }).catch(
    ignoreError('An interrupted run may have created it', { only: isPresent }),
  );
}

async function removeEmptyFolders(session: ZooKeeperSession, deepest: string): Promise<void> {
  for (let path = deepest; path !== QUOTA_ROOT; path = parentPath(path) ?? QUOTA_ROOT) {
    try {
      await session.delete(path);
    } catch (error) {
      if (hasReason(error, 'not-empty', 'no-auth')) return;
      if (!hasReason(error, 'no-node')) throw error;
    }
  }
}
