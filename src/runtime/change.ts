/**
 * Executes a change in the standard steps: show the plan, confirm it, apply it, and verify the result. Before that, the
 * caller resolves the target, validates the input and builds the plan, all without changing anything.
 */
import type { ZkdError } from '../errors.js';
import { requireConsent, type Consent, type Question } from './consent.js';
import { isAboutApplications, type Suggestion } from './text/suggestion.js';

export interface ChangePlan<Result> {
  /** What will be done, one line for each step. The lines are shown in a dry run, and before a confirmation prompt. */
  readonly steps?: readonly string[];
  /** Shows the steps in place of `steps`, for plans that may be too large for memory. */
  showSteps?(): Promise<void>;
  /** What speaks against the change. The warnings follow the steps, and are shown even if nothing is asked. */
  readonly warnings?: readonly Suggestion[];
  /** What forbids the change. The first is thrown before any question, or after the preview of a dry run. */
  readonly rejections?: readonly ZkdError[];
  /** The questions that the user has to confirm. All of them are asked before the first change. */
  readonly questions?: readonly Question[];
  /** Returns the result of a dry run. It may read, but changes nothing. */
  preview(): Result | Promise<Result>;
  /** Makes the planned changes, and no others. */
  apply(): Promise<Result>;
  /** Rejects if the changes did not take effect. A plan can omit this method if a server acknowledges each change. */
  verify?(result: Result): Promise<void>;
}

export interface ChangeOptions extends Consent {
  readonly dryRun: boolean;
  readonly show?: (steps: readonly string[]) => void;
  readonly warn?: (warning: Suggestion) => void;
  /** Gives the user time to react to a warning about an application. It is called only if nothing is asked. */
  readonly allowCancelling?: () => Promise<void>;
  /** Set for a protected target, where every change needs a confirmation. Rejects unless the user gives it. */
  readonly authorize?: () => Promise<void>;
}

/** Shows, confirms, applies and verifies a plan. In a dry run, only shows the plan and returns its preview. */
export async function executeChange<Result>(plan: ChangePlan<Result>, options: ChangeOptions): Promise<Result> {
  const [rejection] = plan.rejections ?? [];
  if (rejection && !options.dryRun) throw rejection;
  await confirmChange(plan, options);
  if (options.dryRun) {
    const preview = await plan.preview();
    if (rejection) throw rejection;
    return preview;
  }
  const result = await plan.apply();
  await plan.verify?.(result);
  return result;
}

/** Shows a plan and has it confirmed, for a change that is applied in several rounds. A dry run asks nothing. */
export async function confirmChange(
  plan: Pick<ChangePlan<unknown>, 'steps' | 'showSteps' | 'warnings' | 'questions'>,
  options: ChangeOptions,
): Promise<void> {
  const { steps = [], warnings = [], questions = [] } = plan;
  if (options.dryRun || options.authorize || questions.length > 0) {
    if (plan.showSteps) await plan.showSteps();
    else options.show?.(steps);
  }
  for (const warning of warnings) options.warn?.(warning);
  if (options.dryRun) return;
  for (const question of questions) await requireConsent(options, question);
  await options.authorize?.();
  const hasAsked = questions.length > 0 || options.authorize !== undefined;
  if (!hasAsked && warnings.some(isAboutApplications)) await options.allowCancelling?.();
}
