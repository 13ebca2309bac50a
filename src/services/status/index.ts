/** Checks all services of a ZooKeeper, with their files, balancers and agents. Commands import only from here. */
export { readServicesStatus } from './read-status.js';
export { unknownStatus } from './problems.js';
export type { Deployment, OpenRegistry } from './request.js';
export type {
  AgentStatus,
  BalancerStatus,
  ReplicaStatus,
  ServiceProblem,
  ServicesStatus,
  ServiceStatus,
} from './status.js';
