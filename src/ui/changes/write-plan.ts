/** Applies the plan of a copy or a restore. */
import { counterWarnings } from '../../cli/render/counters.js';
import type { RevertPlan } from '../../znodes/index.js';
import type { PlanContext } from './plan.js';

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
