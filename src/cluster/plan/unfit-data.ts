/** Decides which members have files that must be set aside, and whether the other members can pass their data on. */
import type { ProgressCheck } from '../health/checks/check-progress.js';
import { hasQuorum } from '../health/checks/member-files.js';
import type { Progress } from '../model/progress.js';
import { isNeverStarted, type ObservedEnsemble } from '../observe/observe.js';

export interface DataCheck {
  /** The members whose files have to be set aside. */
  readonly emptied: readonly number[];
  /** What was found in the running members. */
  readonly running: ProgressCheck;
  /** The record of a loss that the user accepts, if the ensemble has already started with less data. */
  readonly acceptedLoss: Progress | undefined;
  readonly hasQuorum: boolean;
}

/** Otherwise its members have no data yet, or are getting that of a backup. */
export const hasOwnData = (observed: ObservedEnsemble): boolean => !observed.restore && !isNeverStarted(observed);
