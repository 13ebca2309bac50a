/** Brings a compose project to what its file says. */
export { checkProject } from './check.js';
export type { BalancerContext, KeysRequest, ProjectUpRequest } from './context.js';
export { provideImages } from './images.js';
export { planProjectUp, previewWithoutZooKeeper } from './plan.js';
export type { ProjectChanges, ServiceChange } from './result.js';
export { planServiceBalancer } from './balancers.js';
export { planKeys } from './keys.js';
export { findOrphans } from './orphans.js';
