/**
 * Calculates the deadline until which work under a lock may run. Each successful check of the session (a "proof")
 * extends the deadline. Pure.
 */
import { elapsedMs, type Timestamp } from '../timestamp.js';

export interface DeadlineRules {
  /** The time by which the work must have stopped, counted from when the last successful session check was sent. */
  readonly validMs: number;
  /** The work is asked to stop this long before the deadline. */
  readonly graceMs: number;
}

/** Returns the rules for work that is stopped only if zkd exits. JSON cannot express an infinite time. */
export const withoutDeadline = (graceMs: number): DeadlineRules => ({ validMs: Number.MAX_SAFE_INTEGER, graceMs });

/** What to do now: let the work run, ask it to stop, or kill it. */
export type DeadlineAction = 'run' | 'end' | 'kill';

/** Returns what to do with the work now. `proof` is the time at which the last successful check was sent. */
export function evaluateDeadline(
  { validMs, graceMs }: DeadlineRules,
  proof: Timestamp,
  now: Timestamp,
): DeadlineAction {
  const passedMs = elapsedMs(proof, now);
  if (passedMs >= validMs) return 'kill';
  return passedMs >= validMs - graceMs ? 'end' : 'run';
}

/** Returns the time until the action may change, on the monotonic clock, or 0 once the action is `kill`. */
export function msUntilNextAction({ validMs, graceMs }: DeadlineRules, proof: Timestamp, now: Timestamp): number {
  const passedMs = elapsedMs(proof, now);
  const graceStartMs = validMs - graceMs;
  const nextActionMs = passedMs < graceStartMs ? graceStartMs : validMs;
  return Math.max(0, nextActionMs - passedMs);
}
