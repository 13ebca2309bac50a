/**
 * The steps of every change: show the plan, confirm it, apply that plan, and verify the result. The caller has resolved
 * the target, validated its input and made the plan, all without changing anything.
 */
import { requireConsent, type Consent, type Question } from './consent.js';

export interface ChangePlan<Result> {
  /** What will be done, one line each. A dry run shows these lines, and so does a question. */
  readonly steps?: readonly string[];
  /** Shows the steps instead, if they may be too many for memory. */
  showSteps?(): Promise<void>;
  /** Questions that the user has to confirm. All of them come before the first change. */
  readonly questions?: readonly Question[];
  /** Returns the result of a dry run. It may read, but changes nothing. */
  preview(): Result | Promise<Result>;
  /** Makes the planned changes, and no others. */
  apply(): Promise<Result>;
  /** Rejects if the changes did not have their effect. Not needed where a server acknowledges each of them. */
  verify?(result: Result): Promise<void>;
}

export interface ChangeOptions extends Consent {
  readonly dryRun: boolean;
  readonly show?: ((steps: readonly string[]) => void) | undefined;
}

export async function executeChange<Result>(plan: ChangePlan<Result>, options: ChangeOptions): Promise<Result> {
  const { steps = [], questions = [] } = plan;
  if (options.dryRun || questions.length > 0) {
    if (plan.showSteps) await plan.showSteps();
    else options.show?.(steps);
  }
  if (options.dryRun) return plan.preview();
  for (const question of questions) await requireConsent(options, question);
  const result = await plan.apply();
  await plan.verify?.(result);
  return result;
}
