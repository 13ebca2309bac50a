/** Creates, replaces and removes the containers of one service through docker compose. */
export { convergeService } from './converge.js';
export { prepareJobContainer, type JobContainer } from './job.js';
export { planService } from './plan-service.js';
export type { ServicePlan } from './plan.js';
export { removeOrphan } from './remove.js';
