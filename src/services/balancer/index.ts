/** Runs HAProxy in a container in front of a registered service. Commands and other modules import only from here. */
export { expiryWarning, type Certificate } from './model/certificate.js';
export type { HealthCheck } from './haproxy/checks.js';
export { describeBalancers, findNetworksToJoin, listBalancers, type BalancerSummary } from './describe.js';
export { reconcileBalancers, type ReconcileLog } from './reconcile.js';
export { DEFAULT_IMAGE, fallbackNameOf, parseContainerName } from './model/names.js';
export { asBalancer, findBalancers, findEnsembleBalancers, type Balancer } from './observe.js';
export { adviseOnFreePort } from './choose-port.js';
export { waitForHaproxy } from './wait-for-haproxy.js';
export { planRemoval, removalCommand, selectBalancers } from './remove.js';
export {
  DEFAULTS,
  MODES,
  describeRegistry,
  formatPublication,
  identityOf,
  parseCheckHost,
  parseCheckPath,
  parseCheckStatus,
  parseNetwork,
  parsePublication,
  type LiveSettings,
} from './model/settings.js';
export type { SyncOutcome } from './sync.js';
export { findRegistryBalancers, planSyncAll, readInstances, syncCommand, type SyncedBalancer } from './sync-all.js';
export type { UpOptions } from './resolve-request.js';
export { planBalancer } from './up-plan.js';
export type { UpRequest, UpPreview, UpResult } from './up-request.js';
export { runAgentWithBalancers } from './agent.js';
export { readServerState, selectFailing, selectServed, type ServerState } from './server-state.js';
export { chooseBalancer, type RemovalScope, type SparedBalancer } from './choose-removal.js';
export { selectFollowers } from './followers.js';
export {
  explicitBalancerSettings,
  parseHold,
  parsePemPath,
  parseSlots,
  readCertificate,
  readCustomLines,
} from './read-settings.js';
