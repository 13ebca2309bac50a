/**
 * Determines whether a write was applied although its reply was lost, from the state of the node. The node must be read
 * after the session has reconnected and caught up with the leader (`sync`): from then on the server rejects delayed
 * requests of the old connection. Pure.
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
 * Evaluates a set with an expected version. Two writers that set the same bytes with the same expected version cannot
 * be distinguished, but the node is then as both requested.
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

/** Evaluates a delete with an expected version. A missing node does not show who deleted it. */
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
  /** A node with its own ACL may be unreadable for this session, too. */
  readonly hasAcl: boolean;
  readonly sessionId: string;
  readonly knownZxid: bigint;
}

/**
 * Evaluates a create with a fixed name. An ephemeral node identifies its session. Any other node counts as created by
 * the request if it is new, unmodified and as requested.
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
