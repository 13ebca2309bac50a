/**
 * Computes how long a lock holder may assume that it still holds the lock. Pure.
 *
 * Only the response to a quorum write proves that a session is alive. Such a write is called a proof. The state of the
 * connection, reads and pings prove nothing: on a follower that is partitioned from its leader, they keep working for
 * seconds after the leader has expired the session.
 *
 * The leader measures the session timeout from the last message that it has received from the client. That message is
 * at least as recent as the last successful proof. However, the leader expires sessions only once per tick, and a proof
 * may be as old as the interval between two proofs. So a proof is valid for the session timeout minus half a tick, the
 * proof interval, and a safety margin of half a second. With observers, another half a tick is subtracted, because an
 * observer may report to the leader through a follower (`observerMasterPort`).
 */
import { ZkdError } from '../../../errors.js';
import type { DeadlineRules } from '../../../runtime/watchdog/deadline.js';
import { earlierOf, addMs, type Timestamp } from '../../../runtime/timestamp.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import type { ServerTicks } from '../../../zookeeper/index.js';
import { cmd, type Suggestion } from '../../../runtime/text/suggestion.js';

/** The values from which the servers compute the session's expiry. */
export interface SessionTiming extends ServerTicks {
  /** The session timeout that the servers granted. */
  readonly sessionMs: number;
  /** When the client requested the connection to which these values apply. */
  readonly connectedAt: Timestamp;
}

export interface HoldRules extends DeadlineRules, SessionTiming {
  /** Interval between two proofs of the session. */
  readonly proofIntervalMs: number;
  /**
   * The longest delay until the leader learns of a heartbeat that another server received. It is the interval at which
   * that server reports to the leader, plus the interval between two heartbeats.
   */
  readonly renewMs: number;
  /** zkd warns when the last proof reaches this age. That always happens before the grace period starts. */
  readonly suspendAfterMs: number;
  /** The holder leaves a server that has confirmed no proof for this long. */
  readonly leaveAfterMs: number;
}

const SAFETY_MARGIN_MS = 500;
const MAX_HEARTBEAT_INTERVAL_MS = 1000;
const DEFAULT_GRACE_MS = 5000;
/** The time that is allowed for a response to arrive. */
const RESPONSE_ALLOWANCE_MS = 200;

/**
 * Suggests a session timeout of three times the grace period, unless the servers would not grant it. By default they
 * grant at most twenty ticks.
 */
function suggestLongerSession(graceMs: number, tickMs: number | null): Suggestion[] {
  const seconds = Math.ceil((3 * graceMs) / 1000);
  const isAboveServerLimit = tickMs !== null && seconds * 1000 > 20 * tickMs;
  return isAboveServerLimit ? [] : [cmd`--session-timeout ${seconds}s`];
}

/** Returns the interval between the heartbeats of a session that holds a lock or is about to get one. */
export const heartbeatIntervalMs = (sessionMs: number): number => Math.min(sessionMs / 6, MAX_HEARTBEAT_INTERVAL_MS);

/**
 * Computes the intervals and limits of a session. `maxGraceMs` is the longest grace period that leaves time for the
 * proofs. It is negative if the session is too short for any grace period.
 */
function computeLimits({ sessionMs, tickMs, hasObservers }: SessionTiming) {
  const proofIntervalMs = heartbeatIntervalMs(sessionMs);
  // If the tick is unknown, assume half the session timeout: a session lasts at least two ticks.
  const reportMs = (tickMs ?? sessionMs / 2) / 2;
  const renewMs = (hasObservers ? 2 : 1) * reportMs + proofIntervalMs;
  const validMs = sessionMs - (renewMs + SAFETY_MARGIN_MS);
  const maxGraceMs = Math.min(sessionMs / 3, validMs - 2 * proofIntervalMs);
  return { proofIntervalMs, renewMs, validMs, maxGraceMs };
}

function buildRules(timing: SessionTiming, requestedGraceMs: number): HoldRules {
  const { maxGraceMs, ...limits } = computeLimits(timing);
  const { proofIntervalMs, validMs } = limits;
  const graceMs = Math.max(0, Math.min(requestedGraceMs, maxGraceMs));
  const twoMissedProofsMs = 2 * proofIntervalMs + RESPONSE_ALLOWANCE_MS;
  // Warn when two proofs are missing. A short session warns sooner: halfway between the time when the next proof is due
  // and the start of the grace period.
  const suspendAfterMs = Math.min(twoMissedProofsMs, (proofIntervalMs + validMs - graceMs) / 2);
  // Another server gets the second half of the time until the grace period.
  const leaveAfterMs = Math.max(twoMissedProofsMs, (validMs - graceMs) / 2);
  return { ...timing, ...limits, suspendAfterMs, leaveAfterMs, graceMs };
}

/**
 * Returns the timing rules for a lock holder. Throws `usage` if the grace period is longer than a third of the session
 * timeout, or leaves no time for the proofs.
 */
export function computeHoldRules({
  graceMs,
  ...timing
}: SessionTiming & { readonly graceMs: number | undefined }): HoldRules {
  const { sessionMs, tickMs } = timing;
  const { maxGraceMs } = computeLimits(timing);
  const timeoutText = `The session timeout is ${formatDurationMs(sessionMs)}`;
  if (maxGraceMs < 0) {
    throw new ZkdError('usage', `${timeoutText}: this is too short to stop a command before the session expires`, {
      suggestions: ['--session-timeout 30s'],
      details: { sessionMs, tickMs },
    });
  }
  if (graceMs !== undefined && graceMs > maxGraceMs) {
    throw new ZkdError(
      'usage',
      `${timeoutText}: --grace can be at most ${formatDurationMs(maxGraceMs)}, not ${formatDurationMs(graceMs)}`,
      {
        suggestions: [cmd`--grace ${Math.floor(maxGraceMs)}ms`, ...suggestLongerSession(graceMs, tickMs)],
        details: { sessionMs, tickMs, graceMs, mostMs: Math.floor(maxGraceMs) },
      },
    );
  }
  return buildRules(timing, graceMs ?? DEFAULT_GRACE_MS);
}

/** The time of the last successful proof of the session, and the rules for how long it is valid. */
export interface SessionValidity {
  readonly rules: HoldRules;
  readonly proof: Timestamp;
}

/**
 * Applies the session timeout and tick time of a new connection. The servers restart the timeout when a client
 * reconnects, but reconnecting is not a proof. So the deadline is extended only if a proof has succeeded since then.
 */
export function applyNewTiming({ rules, proof }: SessionValidity, timing: Partial<SessionTiming>): SessionValidity {
  const newRules = buildRules({ ...rules, ...timing }, rules.graceMs);
  const { connectedAt } = newRules;
  const hasNewerProof = proof.monotonicMs >= connectedAt.monotonicMs;
  if (hasNewerProof) return { rules: newRules, proof };
  const adjustedProof = addMs(proof, rules.validMs - newRules.validMs);
  return { rules: newRules, proof: earlierOf(adjustedProof, connectedAt) };
}
