/** Finds the containers of a service on one engine. It has its own index, so that `containers ls` does not load it. */
export { MIN_ID_LENGTH } from '../records/join-containers.js';
export { readReplicaLogs, type ReplicaLine } from './replica-logs.js';
export {
  findNamedContainer,
  selectReplicas,
  type LocalEngine,
  type ReplicaSelection,
  type SkippedReplica,
} from './select.js';
export { adviseOnId, noReplicasError, otherOwnerError } from './selection-errors.js';
export { assessReplica, isUnrelated, type Replica } from './standing.js';
