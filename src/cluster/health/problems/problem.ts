/** A problem of one member, with the fix that zkd suggests for it. */
import type { Cure } from '../fixes/cure.js';

export interface Problem {
  /** Completes "member 1: ...". */
  readonly cause: string;
  readonly cure: Cure;
}

export const problem = (cause: string, by: Exclude<Cure['by'], 'maxbuffer' | 'disconnect'>): Problem => ({
  cause,
  cure: { by },
});
