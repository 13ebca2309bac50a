/** Reads what a plan needs: the nodes of the keys to change, and the ACLs of their folders. */
import { hasReason, ZkdError } from '../../../errors.js';
import { isUnmaskedAcl, OPEN_ACL, unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { chooseAcls, createNode, type CreateRequest } from '../../../znodes/index.js';
import { AclCache } from './acl-cache.js';
import { backOff, MAX_ATTEMPTS, writeConflictError } from './commit.js';
import {
  findAffectedFolders,
  planChange,
  type Acls,
  type KeyChange,
  type Plan,
  type PlanOptions,
  type RequestedChanges,
} from './plan.js';
import { readTree, withFolders, type KeyTree } from './tree.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { aboutCredentials } from '../../../runtime/text/suggestion.js';

export interface PreparedPlan {
  readonly plan: Plan;
  readonly tree: KeyTree;
  /** The ACLs that were read with the tree. */
  readonly acls: AclCache;
}

/** Plans the change like {@link readPlan}, and creates a missing root if there is something to write. */
export async function preparePlan(
  session: ZooKeeperSession,
  root: string,
  changes: readonly KeyChange[],
  optionsFor?: (tree: KeyTree) => PlanOptions,
): Promise<PreparedPlan> {
  const prepared = await readPlan(session, root, { changes }, optionsFor);
  if (!needsRoot(prepared)) return prepared;
  await ensureRoot(session, root);
  return preparePlan(session, root, changes, optionsFor);
}

/** Whether the plan writes below a root that does not exist. The root must be created before the plan is applied. */
export const needsRoot = ({ tree, plan }: PreparedPlan): boolean => !tree.hasRoot && plan.steps.length > 0;

/** Reads the nodes and plans the change. Writes nothing. */
export async function readPlan(
  session: ZooKeeperSession,
  root: string,
  { changes, collections = [] }: RequestedChanges,
  optionsFor: (tree: KeyTree) => PlanOptions = () => ({}),
): Promise<PreparedPlan> {
  for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
    const tree = await readAffectedNodes(session, root, [...changes, ...collections]);
    const acls = new AclCache(session);
    // If a folder was deleted meanwhile, the tree is read again.
    const folderAcls = tree.hasRoot
      ? await unlessMissing(readAcls(acls, findAffectedFolders(tree, changes)))
      : new Map([[root, OPEN_ACL]]);
    if (folderAcls) return { tree, acls, plan: planChange(tree, changes, folderAcls, optionsFor(tree)) };
    await backOff(attempt);
  }
  throw writeConflictError(root, undefined);
}

/** Reads the nodes of these keys and the folders above them. Rejects with `denied` if one of them is not readable. */
export async function readAffectedNodes(
  session: ZooKeeperSession,
  root: string,
  changes: readonly { readonly key: string }[],
): Promise<KeyTree> {
  const names = withFolders(changes.map(({ key }) => key));
  const tree = await readTree(session, { root, shouldRead: (name) => names.has(name) });
  const [denied] = tree.denied;
  if (denied !== undefined) throw deniedError(denied, 'is not readable, so keys at or below it cannot be changed');
  return tree;
}

/**
 * Reads the ACLs of these nodes, to copy them to new nodes. Rejects with `denied` if the server masks a part of an ACL,
 * because nobody could access a new node with the masked ACL.
 */
export async function readAcls(cache: AclCache, paths: readonly string[]): Promise<Acls> {
  const acls = await cache.read(paths);
  const masked = paths.find((path) => !isUnmaskedAcl(acls.get(path) ?? []));
  if (masked === undefined) return acls;
  throw deniedError(masked, 'has an ACL that you cannot read in full, so zkd cannot copy it to new znodes');
}

function deniedError(path: string, problem: string): ZkdError {
  return new ZkdError('denied', `Znode "${path}" ${problem}`, {
    details: { reason: 'no-auth', path },
    suggestions: [aboutCredentials('Pass credentials with --auth-file or ZKD_AUTH')],
  });
}

/** Creates a missing root. It inherits its ACL, like the keys below it. */
export async function ensureRoot(session: ZooKeeperSession, root: string): Promise<void> {
  await ensureNode(session, root, await chooseAcls(session, { path: root, parents: true }, { mayExist: true }));
}

/** Creates a node and its parents if they are missing. They are empty, and by default have an open ACL. */
export async function ensureNode(
  session: ZooKeeperSession,
  path: string,
  acls: Pick<CreateRequest, 'acl' | 'parentAcl'> = {},
): Promise<void> {
  await createNode(session, { path, data: Buffer.alloc(0), parents: true, ...acls }).catch(
    ignoreError('The znode already exists', { only: (error) => hasReason(error, 'node-exists') }),
  );
}
