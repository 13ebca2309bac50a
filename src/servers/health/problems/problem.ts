/** A problem of one member, with the fix that zkd suggests for it. */
import type { Remedy } from './remedy.js';

/** The causes that callers need to tell apart. */
export type CauseKind = 'certificate-expired' | 'data-differs' | 'incomplete-files';

export interface Problem {
  /** The text that completes "member 1: ...". */
  readonly cause: string;
  readonly kind?: CauseKind;
  readonly remedy: Remedy;
}

export const createProblem = (
  cause: string,
  action: Exclude<Remedy['action'], 'maxbuffer' | 'disconnect'>,
): Problem => ({
  cause,
  remedy: { action },
});

export const TIMEOUT_PROBLEM: Problem = createProblem('it does not respond on its client port (timeout)', 'restart');
