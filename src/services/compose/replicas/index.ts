/** Creates, replaces and removes the containers of one service through docker compose. */
export { convergeService, planService, prepareJobContainer, removeOrphan, type JobContainer } from './converge.js';
export type { ServiceInput, ServicePlan } from './plan.js';
