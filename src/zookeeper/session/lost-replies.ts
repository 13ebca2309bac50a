/**
 * Uses the state of a node to determine whether a write was applied although its reply was lost. The node must be read
 * after the session has reconnected and caught up with the leader (`sync`). From then on, the server rejects delayed
 * requests of the old connection, so the write can no longer be applied. Pure.
 */
import type { Stat } from '../port.js';
import { compareSequence, SEQUENCE_NUMBER } from '../sequence-numbers.js';

/** `applied`: the node looks as requested. `not-applied`: the request can safely be repeated. */
export type WriteOutcome = 'applied' | 'not-applied' | 'unknown';

/** The current state of a node; `data` is null if it may not be read. */
export interface NodeState {
  readonly stat: Stat;
  readonly data: Uint8Array | null;
}

/** Whether a node was created before the request was sent, based on the last zxid that the session had seen. */
const isOlderThan = (stat: Stat, zxid: bigint): boolean => BigInt(stat.czxid) <= zxid;

/**
 * Determines whether a set with an expected version was applied. If another client has set the same bytes with the same
 * expected version, that counts as applied, too, because the node then has the requested data.
 */
export function evaluateSet(
  request: { readonly version: number; readonly data: Uint8Array },
  current: NodeState | null,
): WriteOutcome {
  if (current === null || current.stat.version < request.version) return 'unknown';
  if (current.stat.version === request.version) return 'not-applied';
  if (current.stat.version > request.version + 1 || current.data === null) return 'unknown';
  return Buffer.compare(current.data, request.data) === 0 ? 'applied' : 'not-applied';
}

/** Determines whether a delete with an expected version was applied. Any client may have deleted a missing node. */
export function evaluateDelete(
  request: { readonly version: number; readonly knownZxid: bigint },
  current: Stat | null,
): WriteOutcome {
  if (current === null) return 'unknown';
  return current.version === request.version || isOlderThan(current, request.knownZxid) ? 'not-applied' : 'unknown';
}

export interface CreateRequest {
  readonly isEphemeral: boolean;
  readonly data: Uint8Array;
  /** Whether the node was created with its own ACL, which may prevent even this session from reading it. */
  readonly hasAcl: boolean;
  readonly sessionId: string;
  readonly knownZxid: bigint;
}

/**
 * Determines whether a non-sequential create was applied. For an ephemeral node, the owning session decides. Any other
 * node counts as created by the request if it is newer than the request, is unmodified, and has the requested data.
 */
export function evaluateCreate(request: CreateRequest, current: NodeState | null): WriteOutcome {
  if (current === null) return 'not-applied';
  const { stat, data } = current;
  if (isOlderThan(stat, request.knownZxid) || request.isEphemeral !== (stat.ephemeralOwner !== null))
    return 'not-applied';
  if (request.isEphemeral) return stat.ephemeralOwner === request.sessionId ? 'applied' : 'not-applied';
  if (stat.version > 0) return 'unknown';
  if (data === null) return stat.aversion === 0 && !request.hasAcl ? 'not-applied' : 'unknown';
  return Buffer.compare(data, request.data) === 0 ? 'applied' : 'not-applied';
}

const SEQUENCE_SUFFIX = new RegExp(`^${SEQUENCE_NUMBER}$`);

/**
 * Returns the children that a sequential create may have created, newest first. Their names are the requested name
 * followed by a sequence number.
 */
export function sequentialCandidates(name: string, children: readonly string[]): string[] {
  return children
    .filter((child) => child.startsWith(name) && SEQUENCE_SUFFIX.test(child.slice(name.length)))
    .sort((a, b) => compareSequence(b.slice(name.length), a.slice(name.length)));
}
