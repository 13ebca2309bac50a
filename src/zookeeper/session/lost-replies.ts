/**
 * Determines whether a write was applied although its reply was lost, from the state of the node. The node must be read
 * after the session has reconnected and caught up with the leader (`sync`): from then on the server refuses delayed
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

/** Whether a node was created before the request was sent, judging by the last zxid that the session had seen. */
const isOlderThan = (stat: Stat, zxid: bigint): boolean => BigInt(stat.czxid) <= zxid;

/**
 * For a set with an expected version. If two writers set the same bytes with the same expected version, they cannot be
 * distinguished, but the node is as both requested.
 */
export function evaluateSet(
  asked: { readonly version: number; readonly data: Uint8Array },
  now: NodeState | null,
): WriteOutcome {
  if (now === null || now.stat.version < asked.version) return 'unknown';
  if (now.stat.version === asked.version) return 'not-applied';
  if (now.stat.version > asked.version + 1 || now.data === null) return 'unknown';
  return Buffer.compare(now.data, asked.data) === 0 ? 'applied' : 'not-applied';
}

/** For a delete with an expected version. If the node is missing, this does not show who deleted it. */
export function evaluateDelete(
  asked: { readonly version: number; readonly knownZxid: bigint },
  now: Stat | null,
): WriteOutcome {
  if (now === null) return 'unknown';
  return now.version === asked.version || isOlderThan(now, asked.knownZxid) ? 'not-applied' : 'unknown';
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
 * For a create with a fixed name. An ephemeral node names its session. Any other node counts as created by the request
 * if it is new, unmodified and as requested.
 */
export function evaluateCreate(asked: CreateRequest, now: NodeState | null): WriteOutcome {
  if (now === null) return 'not-applied';
  const { stat, data } = now;
  if (isOlderThan(stat, asked.knownZxid) || asked.isEphemeral !== (stat.ephemeralOwner !== null)) return 'not-applied';
  if (asked.isEphemeral) return stat.ephemeralOwner === asked.sessionId ? 'applied' : 'not-applied';
  if (stat.version > 0) return 'unknown';
  if (data === null) return stat.aversion === 0 && !asked.hasAcl ? 'not-applied' : 'unknown';
  return Buffer.compare(data, asked.data) === 0 ? 'applied' : 'not-applied';
}

const NUMBER = new RegExp(`^${SEQUENCE_NUMBER}$`);

/**
 * The children that a sequential create may have created, newest first: their names are the requested name followed by
 * a sequence number.
 */
export function sequentialCandidates(name: string, children: readonly string[]): string[] {
  return children
    .filter((child) => child.startsWith(name) && NUMBER.test(child.slice(name.length)))
    .sort((one, other) => compareSequence(other.slice(name.length), one.slice(name.length)));
}
