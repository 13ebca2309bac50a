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

/** The node to read. */
export interface LookupContext {
  readonly asked: ZnodeOperation;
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
  /** The node was created with its own ACL, which may prevent this session from reading its data. */
  readonly hasAcl: boolean;
}

/** At most this many recent children are read. */
const MOST_CANDIDATES = 64;

async function see({ asked, deadline, reads }: LookupContext): Promise<NodeState | null> {
  try {
    return await reads.get(asked, deadline);
  } catch (error) {
    if (hasReason(error, 'no-node')) return null;
    if (!hasReason(error, 'no-auth')) throw error;
    const stat = await reads.exists(asked, deadline);
    return stat && { stat, data: null };
  }
}

const foundAs = <Answer>(judgement: WriteOutcome, answer: Answer): LookupResult<Answer> =>
  judgement === 'applied' ? { answer } : judgement;

/** Returns the node's current stat. */
export async function lookUpSet(
  look: LookupContext,
  asked: { readonly version: number; readonly data: Buffer },
): Promise<LookupResult<{ readonly seen: Stat }>> {
  const now = await see(look);
  return now ? foundAs(evaluateSet(asked, now), { seen: now.stat }) : 'unknown';
}

export async function lookUpDelete(
  look: LookupContext,
  asked: { readonly version: number; readonly knownZxid: bigint },
): Promise<LookupResult<undefined>> {
  return foundAs(evaluateDelete(asked, await look.reads.exists(look.asked, look.deadline)), undefined);
}

export async function lookUpSetAcl(
  look: LookupContext,
  asked: { readonly version: number; readonly acl: readonly AclEntry[] },
): Promise<LookupResult<{ readonly seen: Stat }>> {
  const stat = await look.reads.exists(look.asked, look.deadline);
  if (stat === null || stat.aversion < asked.version || stat.aversion > asked.version + 1) return 'unknown';
  if (stat.aversion === asked.version) return 'not-applied';
  try {
    const { acl } = await look.reads.getAcl(look.asked, look.deadline);
    const [wanted, is] = [asked.acl, acl].map((entries) => entries.map(formatAclEntry).sort().join());
    // The server replaces the scheme "auth" by the actual identities and may mask digests. If the lists differ, the
    // result is unknown.
    return wanted === is ? { answer: { seen: stat } } : 'unknown';
  } catch (error) {
    if (hasReason(error, 'no-auth')) return 'unknown';
    throw error;
  }
}

/**
 * Returns the node's current stat. `isStrict`: the node only counts as this session's own if no other client can have
 * created it, so a persistent one does not.
 */
export async function lookUpCreate(
  look: CreateLookupContext,
  made: Creation & { readonly isStrict: boolean },
): Promise<LookupResult<{ readonly seen: Stat }>> {
  const isEphemeral = made.mode === 'ephemeral';
  const { knownZxid, sessionId } = look;
  const now = await see(look);
  if (now === null) return 'not-applied';
  const judgement = evaluateCreate({ isEphemeral, data: made.data, hasAcl: made.hasAcl, knownZxid, sessionId }, now);
  if (judgement === 'applied' && made.isStrict && !isEphemeral) return 'unknown';
  return foundAs(judgement, { seen: now.stat });
}

/** The ephemeral sequential nodes of this session. */
export interface OwnSequentials {
  /** Whether another request is already known to have created this node. */
  isAnswered(path: string): boolean;
  /** Whether only one request with this name is pending. */
  isAlone(): boolean;
}

/**
 * Any child newer than the request may be the one it created. An ephemeral child certainly is if it belongs to this
 * session, has the same data, and no other request can have created it. For all other kinds of nodes this cannot be
 * determined.
 */
export async function lookUpSequential(
  look: CreateLookupContext,
  { mode, data, hasAcl }: Creation,
  own: OwnSequentials,
): Promise<LookupResult<string>> {
  const parent = parentPath(look.asked.path) ?? '/';
  const on = (path: string): LookupContext => ({ ...look, asked: { verb: look.asked.verb, path } });
  const children = await childrenOf(on(parent));
  const young: { path: string; seen: NodeState }[] = [];
  for (const name of sequentialCandidates(nodeName(look.asked.path), children).slice(0, MOST_CANDIDATES)) {
    const path = joinPath(parent, name);
    const seen = await see(on(path));
    if (seen === null) continue;
    if (BigInt(seen.stat.czxid) <= look.knownZxid) break;
    young.push({ path, seen });
  }
  if (mode !== 'ephemeral-sequential') return young.length === 0 ? 'not-applied' : 'unknown';
  const mine = young.filter(
    ({ path, seen }) =>
      seen.stat.ephemeralOwner === look.sessionId &&
      (seen.data === null ? hasAcl : data.equals(seen.data)) &&
      !own.isAnswered(path),
  );
  const [only] = mine;
  if (only === undefined) return 'not-applied';
  return mine.length === 1 && own.isAlone() ? { answer: only.path } : 'unknown';
}

async function childrenOf(look: LookupContext): Promise<readonly string[]> {
  try {
    return (await look.reads.children(look.asked, look.deadline)).children;
  } catch (error) {
    if (hasReason(error, 'no-node')) return [];
    throw error;
  }
}
