/** Formats plans for tests: the lines that a user reads, and the dependencies between the operations. */
import { formatPlan, planEnsemble, type Plan, type PlanRequest } from '../../src/cluster/plan/plan.js';
import type { ExplicitSettings } from '../../src/cluster/model/settings.js';
import { observedEnsemble, type Observation } from './worlds/observed-ensemble.js';
import { sampleRecord } from './worlds/sample-ensemble.js';

export interface PlanOptions {
  readonly explicitSettings?: ExplicitSettings;
  readonly mode?: 'up' | 'run';
  readonly acceptDataLoss?: boolean;
}

/** Returns the plan for ensemble `zk`, for this request and this observed state. */
export function planFor(
  { explicitSettings = {}, mode = 'up', acceptDataLoss = false }: PlanOptions = {},
  observation: Observation = {},
): Plan {
  const { ensemble, ports, image } = sampleRecord(explicitSettings);
  const request: PlanRequest = {
    name: 'zk',
    mode,
    explicitSettings,
    acceptDataLoss,
    creation: { ensemble, ports, image },
  };
  return planEnsemble(request, observedEnsemble(observation));
}

export const linesFor = (asked: PlanOptions = {}, observation: Observation = {}): string[] =>
  formatPlan(planFor(asked, observation));

/** Returns one line for each operation: `key <- the keys that it waits for`. */
export const orderOf = (plan: Plan): string[] =>
  plan.operations.map(({ key, after }) => `${key} <- ${after.join(' ')}`.trim());

/** Throws if an operation waits for one that does not precede it, or if two operations have the same key. */
export function assertValidOrder(plan: Plan): void {
  const done = new Set<string>();
  for (const { key, after } of plan.operations) {
    for (const before of after)
      if (!done.has(before)) throw new Error(`${key} waits for ${before}, which does not come before it`);
    if (done.has(key)) throw new Error(`Two operations are called ${key}`);
    done.add(key);
  }
}
