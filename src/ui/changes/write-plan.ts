/** Rehearses and applies the plan of a copy or a restore. */
import { counterWarnings } from '../../cli/render/counters.js';
import { rehearse, type CounterReport, type RevertPlan } from '../../znodes/index.js';
import type { PlanContext } from './plan.js';
import { warnOfRisks } from './risks.js';

/** Adds to the preview what the write will leave undone. Returns what it will do to the sequence counters. */
export async function rehearsePlan(
  plan: RevertPlan,
  scope: 'none' | 'all',
  context: PlanContext,
): Promise<CounterReport | undefined> {
  const { counters, risks } = await rehearse(plan, { counters: scope, signal: context.signal });
  for (const warning of counters ? counterWarnings(counters) : []) context.warn(warning);
  warnOfRisks(risks, context);
  return counters;
}

/** Writes the znodes that are still as they were planned, and returns their number. */
export async function writePlan(
  plan: RevertPlan,
  counters: 'none' | 'all',
  { signal, onProgress, warn }: PlanContext,
): Promise<number> {
  let written = 0;
  const onNode = (): void => {
    written += 1;
    onProgress(written);
  };
  const result = await plan.write({ counters, signal, onNode });
  for (const warning of counterWarnings(result.counters)) warn(warning);
  return result.created + result.changed + result.parents.length;
}
