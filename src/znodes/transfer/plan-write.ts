/** Plans an import or a copy. All records are known before the first write, so that its risks can still stop it. */
import { matchVitalZnode } from '../../applications/index.js';
import { hasReason } from '../../errors.js';
import { WorkPool } from '../../runtime/async/work-pool.js';
import { checkDepth, OPEN_ACL, type ZooKeeperSession } from '../../zookeeper/index.js';
import { ApplicationCheck } from '../tree/application-check.js';
import { CONCURRENCY } from '../tree/pace.js';
import type { CheckedPlan, Risk } from '../tree/risk.js';
import { hasClosedAncestor, isSecretUnder, type TreeLocation } from '../tree/secrecy.js';
import { absolutePath, isReserved } from '../tree/tree-path.js';
import { Extras } from './extras.js';
import { MatchingAcls } from './matching-acls.js';
import { collectExtras } from './mirror.js';
import { findMissingParents, type MissingParent, type ParentAcl, type ParentCounter } from './parents.js';
import type { RecordList, StoreOptions } from './store-records.js';
import { findWriteExposure } from './write-exposure.js';
import { reservedPathError } from './write-tree-errors.js';
import type { PlannedRecord, WriteTreeOptions, WriteTreeResult } from './write-tree-options.js';
import { writeTree } from './write-tree.js';

export interface WriteRequest extends Pick<WriteTreeOptions, 'mode' | 'ephemerals'>, StoreOptions {
  /** Whether to give new znodes an open ACL, and to keep the ACLs of existing ones. */
  readonly ignoreAcl?: boolean;
}

export interface WriteSource extends RecordList {
  /** Returns the ACL for a missing parent of the target. Without one, that parent inherits its ACL. */
  readonly parentAcl: ParentAcl;
  readonly parentCounter?: ParentCounter;
  /** The path of the tree in the source, and whether it is secret there now. A folder has no such origin. */
  readonly origin?: { readonly root: string; readonly isSecret: () => Promise<boolean> | boolean };
  /** The paths in the target that a mirror keeps, with everything below them. */
  readonly excluded?: ReadonlySet<string>;
}

export type WriteHooks = Omit<WriteTreeOptions, 'mode' | 'ephemerals' | 'keepsAcls' | 'parents' | 'extras' | 'plan'>;

export interface TreeWritePlan extends CheckedPlan {
  readonly parents: readonly MissingParent[];
  /** Has the guarantees of {@link writeTree}. If the source has failed, it writes what was read, and then rejects. */
  readonly write: (hooks: WriteHooks) => Promise<WriteTreeResult>;
}

/** Rejects with `refused` if a missing parent cannot get the ACL that protects it. */
export async function planTreeWrite(
  source: WriteSource,
  target: TreeLocation,
  request: WriteRequest,
): Promise<TreeWritePlan> {
  const { session, path } = target;
  const { mode, ephemerals, ignoreAcl = false, signal } = request;
  if (isReserved(path, session)) throw reservedPathError(path);
  const parentAcl: ParentAcl = ignoreAcl ? () => OPEN_ACL : source.parentAcl;
  const parents = await findMissingParents(session, path, parentAcl, source.parentCounter);
  const extras = new Extras(request.scratch);
  const applications = new ApplicationCheck(session);
  const mirror = { session, target: path, extras, excluded: source.excluded, signal };
  const removesExtras = mode === 'mirror' && source.failure === undefined;
  const records = removesExtras ? collectExtras(source.readRecords(), mirror) : source.readRecords();
  await noteWrites(applications, records, target, request);
  await extras.noteRemovals(applications);

  let matchingAcls = new MatchingAcls(request.scratch);
  const findExposure = async (): Promise<Risk[]> => {
    if (!source.origin) return [];
    const isTargetHidden = isSecretUnder(parents.map(({ acl }) => acl)) || (await hasClosedAncestor(session, path));
    // The znodes that this creates have their own ACLs, and no other znode is written.
    if (isTargetHidden && mode === 'create' && !ignoreAcl) return [];
    const { root } = source.origin;
    const isSecret = await source.origin.isSecret();
    matchingAcls = new MatchingAcls(request.scratch);
    const onAcl = matchingAcls.add.bind(matchingAcls);
    const query = { mode, ephemerals, signal, ignoreAcl, root, isSecret, isTargetHidden, onAcl };
    return findWriteExposure(source.readRecords(), target, query);
  };
  async function* readRecords(): AsyncGenerator<PlannedRecord, void, undefined> {
    if (ignoreAcl) for await (const record of source.readRecords()) yield { ...record, acl: OPEN_ACL };
    else yield* matchingAcls.annotate(source.readRecords());
    if (source.failure) throw source.failure.error;
  }
  const keepsAcls = ignoreAcl || !source.origin;
  return {
    parents,
    findRisks: async () => [...(await applications.findRisks('application-setback')), ...(await findExposure())],
    write: (hooks) =>
      writeTree(session, path, readRecords(), { ...hooks, mode, ephemerals, keepsAcls, parents, extras }),
  };
}

/** Compares the records on which an application may depend with the target. Rejects if a znode is too deep. */
async function noteWrites(
  check: ApplicationCheck,
  records: AsyncIterable<PlannedRecord>,
  { session, path: root }: TreeLocation,
  { mode, signal }: WriteRequest,
): Promise<void> {
  const pool = new WorkPool(CONCURRENCY, signal);
  for await (const record of records) {
    signal?.throwIfAborted();
    const path = absolutePath(root, record.path);
    checkDepth(path, session.chroot);
    if (!matchVitalZnode(absolutePath(session.chroot ?? '/', path))) continue;
    const keepsExisting = mode === 'create' || record.isDataKept === true;
    await pool.add(async () => {
      const current = await readData(session, path);
      if (!keepsExisting || current === undefined) check.write(path, current ?? null, record.data);
    });
  }
  await pool.drain();
}

/** Returns undefined if the znode is missing, and null if it may not be read. */
async function readData(session: ZooKeeperSession, path: string): Promise<Buffer | null | undefined> {
  try {
    return (await session.get(path)).data;
  } catch (error) {
    if (hasReason(error, 'no-node')) return undefined;
    if (hasReason(error, 'no-auth')) return null;
    throw error;
  }
}
