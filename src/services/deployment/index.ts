/** Takes instances out of service and replaces them. Commands import only from here. */
export { planDrain, planUndrain, type DrainResult } from './drain.js';
export { planRollout, type RolloutResult } from './rollout.js';
export type { DeploymentContext } from './instance.js';
export { InstanceRestartDrain } from './restart-drain.js';
