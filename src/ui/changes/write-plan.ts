/** Rehearses and applies the plan of a copy or a restore. */
import { counterWarnings, REUSED_NUMBERS } from '../../cli/render/znode/counters.js';
import { versionWarnings } from '../../cli/render/undo/versions.js';
import { describeUnfinished } from '../../cli/render/znode/znode.js';
import { ZkdError } from '../../errors.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import { rehearse, type CounterReport, type RevertPlan, type VersionReport } from '../../znodes/index.js';
import type { PlanContext } from './plan.js';
import { USE_COMMAND, warnOfRisks } from './risks.js';

/** Adds to the preview what the write will leave undone. Returns what it will do to the sequence counters. */
export async function rehearsePlan(
  plan: RevertPlan,
  scope: 'created' | 'all',
  context: PlanContext,
): Promise<CounterReport | undefined> {
  const { counters, risks } = await rehearse(plan, { counters: scope, signal: context.signal });
  for (const warning of counters ? counterWarnings(counters, USE_COMMAND) : []) context.warn(warning);
  warnOfRisks(risks, context);
  return counters;
}

/** Adds the steps that make applications notice an undo to its outcome. */
export function warnOfFollowUps(followUps: readonly Suggestion[], { ui, warn }: PlanContext): void {
  if (followUps.length > 0) warn(ui.renderSuggestions(followUps).join('\n'));
}

/** Writes the znodes that are still as they were planned, and returns their number. */
export async function writePlan(
  plan: RevertPlan,
  counters: 'created' | 'all',
  { signal, onProgress, warn }: PlanContext,
): Promise<number> {
  let written = 0;
  const onNode = (): void => {
    written += 1;
    onProgress(written);
  };
  const onVersions = (report: VersionReport): void => {
    for (const warning of versionWarnings(report, USE_COMMAND)) warn(warning);
  };
  const onUnfinished = (paths: readonly string[]): void => warn(describeUnfinished(paths, 'Run the command below'));
  const result = await plan.write({ counters, signal, onNode, onVersions, onUnfinished });
  for (const warning of counterWarnings(result.counters, USE_COMMAND)) warn(warning);
  if (counters === 'created' && result.counters.lowWithSequentialChildren > 0)
    throw new ZkdError('partial', REUSED_NUMBERS);
  return result.created + result.changed + result.parents.length;
}
