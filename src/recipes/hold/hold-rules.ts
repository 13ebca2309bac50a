/**
 * Computes how long a lock holder may assume that it still holds the lock. Pure.
 *
 * Only an answered quorum write proves that a session is alive. The state of the connection, reads and pings do not: if
 * a follower is cut off from its leader, they keep working for seconds after the leader has expired the session.
 *
 * The leader measures the session timeout from the last message that has reached it, which is at the earliest the time
 * when the last answered proof was sent. It expires sessions in ticks, and a proof may be as old as the interval
 * between two proofs. So the usable time is the timeout less half a tick, less that interval, and less half a second as
 * a reserve. An observer may report to a follower (`observerMasterPort`), which reports to the leader: that costs
 * another half a tick.
 */
import { ZkdError } from '../../errors.js';
import type { DeadlineRules } from '../../runtime/watchdog/deadline.js';
import { earlierOf, addMs, type Timestamp } from '../../runtime/timestamp.js';
import { formatDurationMs } from '../../runtime/text/quantities.js';
import type { ServerTicks } from '../../zookeeper/index.js';

/** The values from which the servers compute the session's expiry. */
export interface SessionTerms extends ServerTicks {
  /** The session timeout that the servers granted. */
  readonly sessionMs: number;
  /** When the connection with these terms was requested. */
  readonly connectedAt: Timestamp;
}

export interface HoldRules extends DeadlineRules, SessionTerms {
  /** Interval between two proofs of the session. */
  readonly proveEveryMs: number;
  /**
   * The longest delay until the leader learns of a heartbeat that another server received: the interval of that
   * server's reports plus the interval between two heartbeats.
   */
  readonly renewMs: number;
  /** The age of the last proof at which to warn. It is always reached before the grace period begins. */
  readonly suspendAfterMs: number;
}

const RESERVE_MS = 500;
const LONGEST_PAUSE_MS = 1000;
const DEFAULT_GRACE_MS = 5000;
/** Time for an answer to arrive. */
const SLACK_MS = 200;

/**
 * Suggests a session timeout of three times the grace period, if the servers grant that: by default they grant at most
 * twenty ticks.
 */
function longerSession(graceMs: number, tickMs: number | null): string[] {
  const seconds = Math.ceil((3 * graceMs) / 1000);
  const isAboveServerLimit = tickMs !== null && seconds * 1000 > 20 * tickMs;
  return isAboveServerLimit ? [] : [`--session-timeout ${seconds}s`];
}

/** Interval between heartbeats of a session that holds a lock or may get one at any moment. */
export const pauseMs = (sessionMs: number): number => Math.min(sessionMs / 6, LONGEST_PAUSE_MS);

/** `mostMs`: the longest grace period that leaves time to prove the session; negative if there is none. */
function timesOf({ sessionMs, tickMs, hasObservers }: SessionTerms) {
  const proveEveryMs = pauseMs(sessionMs);
  // If the tick is unknown, assume half the session timeout: a session lasts at least two ticks.
  const reportMs = (tickMs ?? sessionMs / 2) / 2;
  const renewMs = (hasObservers ? 2 : 1) * reportMs + proveEveryMs;
  const validMs = sessionMs - (renewMs + RESERVE_MS);
  const maxGraceMs = Math.min(sessionMs / 3, validMs - 2 * proveEveryMs);
  return { proveEveryMs, renewMs, validMs, maxGraceMs };
}

function rulesOf(terms: SessionTerms, wantedGraceMs: number): HoldRules {
  const { maxGraceMs, ...times } = timesOf(terms);
  const { proveEveryMs, validMs } = times;
  const graceMs = Math.max(0, Math.min(wantedGraceMs, maxGraceMs));
  // Warn when two proofs are missing, or, in a short session, after half of the time that is left after one proof.
  const suspendAfterMs = Math.min(2 * proveEveryMs + SLACK_MS, (proveEveryMs + validMs - graceMs) / 2);
  return { ...terms, ...times, suspendAfterMs, graceMs };
}

/**
 * Throws `usage` if the grace period is longer than a third of the session timeout, or leaves no time to prove the
 * session.
 */
export function holdRules({ graceMs, ...terms }: SessionTerms & { readonly graceMs: number | undefined }): HoldRules {
  const { sessionMs, tickMs } = terms;
  const { maxGraceMs } = timesOf(terms);
  const granted = `The session timeout is ${formatDurationMs(sessionMs)}`;
  if (maxGraceMs < 0) {
    throw new ZkdError('usage', `${granted}: this is too short to stop a command before the session expires`, {
      suggestions: ['--session-timeout 30s'],
      details: { sessionMs, tickMs },
    });
  }
  if (graceMs !== undefined && graceMs > maxGraceMs) {
    throw new ZkdError(
      'usage',
      `${granted}: --grace can be at most ${formatDurationMs(maxGraceMs)}, not ${formatDurationMs(graceMs)}`,
      {
        suggestions: [`--grace ${Math.floor(maxGraceMs)}ms`, ...longerSession(graceMs, tickMs)],
        details: { sessionMs, tickMs, graceMs, mostMs: Math.floor(maxGraceMs) },
      },
    );
  }
  return rulesOf(terms, graceMs ?? DEFAULT_GRACE_MS);
}

/** The last proof of the session, and the rules that say how long it is valid. */
export interface Belief {
  readonly rules: HoldRules;
  readonly proof: Timestamp;
}

/**
 * Applies the terms of a new connection. The servers restart the session timeout when the connection is requested, but
 * that request is no proof. So unless the session has been proven since, its deadline does not move further away.
 */
export function renegotiated({ rules, proof }: Belief, terms: Partial<SessionTerms>): Belief {
  const renewed = rulesOf({ ...rules, ...terms }, rules.graceMs);
  const { connectedAt } = renewed;
  const isProvenSince = proof.monotonicMs >= connectedAt.monotonicMs;
  if (isProvenSince) return { rules: renewed, proof };
  const adjustedProof = addMs(proof, rules.validMs - renewed.validMs);
  return { rules: renewed, proof: earlierOf(adjustedProof, connectedAt) };
}
