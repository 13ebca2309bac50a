/**
 * Reads nodes to find out whether a write was applied although its reply was lost. `lost-replies.ts` evaluates what was
 * read.
 */
import { hasReason } from '../../errors.js';
import { formatAclEntry } from '../acl.js';
import type { ZnodeOperation } from '../errors.js';
import {
  evaluateCreate,
  evaluateDelete,
  evaluateSet,
  sequentialCandidates,
  type WriteOutcome,
  type NodeState,
} from './lost-replies.js';
import { joinPath, nodeName, parentPath } from '../paths.js';
import type { AclEntry, CreateMode, Stat } from '../port.js';
import type { Reads } from './reads.js';
import type { LookupResult } from './session-requests.js';
import { unlessMissing } from '../unless-missing.js';

/** The write whose reply was lost, and what is needed to read its node. */
export interface LookupContext {
  readonly operation: ZnodeOperation;
  readonly deadline: number;
  readonly reads: Reads;
}

/** What is known about the session that sent the create. */
export interface CreateLookupContext extends LookupContext {
  readonly knownZxid: bigint;
  readonly sessionId: string;
}

interface Creation {
  readonly mode: CreateMode;
  readonly data: Buffer;
  /** Whether the node was created with its own ACL, which may prevent this session from reading its data. */
  readonly hasAcl: boolean;
}

/** The maximum number of recent children to read when looking for the node of a sequential create. */
const MAX_CANDIDATES = 64;

async function readNodeState({ operation, deadline, reads }: LookupContext): Promise<NodeState | null> {
  try {
    return await reads.get(operation, deadline);
  } catch (error) {
    if (hasReason(error, 'no-node')) return null;
    if (!hasReason(error, 'no-auth')) throw error;
    const stat = await reads.exists(operation, deadline);
    return stat && { stat, data: null };
  }
}

const toLookupResult = <Response>(outcome: WriteOutcome, response: Response): LookupResult<Response> =>
  outcome === 'applied' ? { response } : outcome;

/** Finds out whether a set was applied. If so, the result contains the node's current stat. */
export async function lookUpSet(
  context: LookupContext,
  request: { readonly version: number; readonly data: Buffer },
): Promise<LookupResult<{ readonly observed: Stat }>> {
  const current = await readNodeState(context);
  return current ? toLookupResult(evaluateSet(request, current), { observed: current.stat }) : 'unknown';
}

export async function lookUpDelete(
  context: LookupContext,
  request: { readonly version: number; readonly knownZxid: bigint },
): Promise<LookupResult<undefined>> {
  const stat = await context.reads.exists(context.operation, context.deadline);
  return toLookupResult(evaluateDelete(request, stat), undefined);
}

export async function lookUpSetAcl(
  context: LookupContext,
  request: { readonly version: number; readonly acl: readonly AclEntry[] },
): Promise<LookupResult<{ readonly observed: Stat }>> {
  const stat = await context.reads.exists(context.operation, context.deadline);
  if (stat === null || stat.aversion < request.version || stat.aversion > request.version + 1) return 'unknown';
  if (stat.aversion === request.version) return 'not-applied';
  try {
    const { acl } = await context.reads.getAcl(context.operation, context.deadline);
    // The server replaces the scheme "auth" with the actual identities and may mask digests. If the lists differ, the
    // result is therefore unknown.
    return normalizeAcl(request.acl) === normalizeAcl(acl) ? { response: { observed: stat } } : 'unknown';
  } catch (error) {
    if (hasReason(error, 'no-auth')) return 'unknown';
    throw error;
  }
}

const normalizeAcl = (acl: readonly AclEntry[]): string => acl.map(formatAclEntry).sort().join();

/**
 * Finds out whether a create was applied. If so, the result contains the node's current stat. With `isStrict`, a node
 * counts only if no other client can have created it, so the result for a persistent node is `unknown`.
 */
export async function lookUpCreate(
  context: CreateLookupContext,
  creation: Creation & { readonly isStrict: boolean },
): Promise<LookupResult<{ readonly observed: Stat }>> {
  const isEphemeral = creation.mode === 'ephemeral';
  const { knownZxid, sessionId } = context;
  const current = await readNodeState(context);
  if (current === null) return 'not-applied';
  const outcome = evaluateCreate(
    { isEphemeral, data: creation.data, hasAcl: creation.hasAcl, knownZxid, sessionId },
    current,
  );
  if (outcome === 'applied' && creation.isStrict && !isEphemeral) return 'unknown';
  return toLookupResult(outcome, { observed: current.stat });
}

/** The ephemeral sequential nodes of this session. */
export interface OwnSequentials {
  /** Whether another request is already known to have created this node. */
  isClaimed(path: string): boolean;
  /** Whether only one request with this name is pending. */
  isOnlyPending(): boolean;
}

/**
 * Finds out whether a sequential create was applied. The request may have created any child that is newer than the
 * request. An ephemeral child is certainly the result if it belongs to this session, has the same data, and no other
 * request can have created it. For all other kinds of nodes, the result is `unknown` if there is any newer child.
 */
export async function lookUpSequential(
  context: CreateLookupContext,
  { mode, data, hasAcl }: Creation,
  sequentials: OwnSequentials,
): Promise<LookupResult<string>> {
  const parent = parentPath(context.operation.path) ?? '/';
  const contextFor = (path: string): LookupContext => ({
    ...context,
    operation: { verb: context.operation.verb, path },
  });
  const children = await childrenOf(contextFor(parent));
  const recent: { path: string; observed: NodeState }[] = [];
  for (const name of sequentialCandidates(nodeName(context.operation.path), children).slice(0, MAX_CANDIDATES)) {
    const path = joinPath(parent, name);
    const observed = await readNodeState(contextFor(path));
    if (observed === null) continue;
    if (BigInt(observed.stat.czxid) <= context.knownZxid) break;
    recent.push({ path, observed });
  }
  if (mode !== 'ephemeral-sequential') return recent.length === 0 ? 'not-applied' : 'unknown';
  const owned = recent.filter(
    ({ path, observed }) =>
      observed.stat.ephemeralOwner === context.sessionId &&
      (observed.data === null ? hasAcl : data.equals(observed.data)) &&
      !sequentials.isClaimed(path),
  );
  const [only] = owned;
  if (only === undefined) return 'not-applied';
  return owned.length === 1 && sequentials.isOnlyPending() ? { response: only.path } : 'unknown';
}

async function childrenOf(context: LookupContext): Promise<readonly string[]> {
  return (await unlessMissing(context.reads.children(context.operation, context.deadline)))?.children ?? [];
}
