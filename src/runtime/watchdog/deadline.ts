/** The deadline until which work may run. Each proof that it still may extends the deadline. Pure. */
import { elapsedMs, type Timestamp } from '../timestamp.js';

export interface DeadlineRules {
  /** The work must have ended this long after the last answered proof was requested. */
  readonly validMs: number;
  /** The work is asked to end this long before that. */
  readonly graceMs: number;
}

/** What to do now: let the work run, ask it to end, or kill it. */
export type DeadlineAction = 'run' | 'end' | 'kill';

/** `proof`: when the last answered proof was requested. */
export function evaluateDeadline(
  { validMs, graceMs }: DeadlineRules,
  proof: Timestamp,
  now: Timestamp,
): DeadlineAction {
  const passedMs = elapsedMs(proof, now);
  if (passedMs >= validMs) return 'kill';
  return passedMs >= validMs - graceMs ? 'end' : 'run';
}

/** Time until the action may change, on the monotonic clock; 0 after the last action. */
export function msUntilNextAction({ validMs, graceMs }: DeadlineRules, proof: Timestamp, now: Timestamp): number {
  const passedMs = elapsedMs(proof, now);
  return Math.max(0, passedMs < validMs - graceMs ? validMs - graceMs - passedMs : validMs - passedMs);
}
