/** A problem of one member, with the fix that zkd suggests for it. */
import type { Cure } from '../fixes/cure.js';

/** The causes that callers need to tell apart. */
export type CauseKind = 'certificate-expired' | 'data-differs' | 'incomplete-files';

export interface Problem {
  /** Completes "member 1: ...". */
  readonly cause: string;
  readonly kind?: CauseKind;
  readonly cure: Cure;
}

export const problem = (cause: string, by: Exclude<Cure['by'], 'maxbuffer' | 'disconnect'>): Problem => ({
  cause,
  cure: { by },
});
