/** Replaces, restarts, stops, starts or removes the containers of a service. Commands import only from here. */
export { planRollout, type RolloutResult } from './rollout.js';
export type { LastRollout } from './schedule.js';
export { planRestart, type RestartResult } from './restart.js';
export type { DeploymentContext } from './context.js';
export { namesInstance, suggestOwners } from './removal-scope.js';
export { missingServicesError, type MissingService } from './missing-service.js';
export type { ServiceRemoval, ServiceRemovalContext } from './remove.js';
export { nameServices, planRemoval } from './remove-services.js';
export { listCreationTargets } from './creation-targets.js';
export { planStop, type StopResult } from './stop.js';
export { planStart, type StartResult } from './start.js';
export { findEnsembleServices, listEnsembleServices } from './ensemble-services.js';
export { awaitReplicas, groupByChroot, putServicesToSleep, wakeServices, type WokenServices } from './sleep.js';
