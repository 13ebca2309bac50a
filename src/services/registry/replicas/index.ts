/** Finds the containers of a service on one engine. It has its own index, so that `containers ls` does not load it. */
export { findCandidates, UNKNOWN_OWNER, type Candidates, type LocalEngine } from './candidates.js';
export {
  findLabelledReplicas,
  findNamedContainer,
  findReplicas,
  MIN_ID_LENGTH,
  noReplicasError,
  type ReplicaQuery,
  type Replicas,
  type SkippedReplica,
} from './find-replicas.js';
export { adviseOnId, otherOwnerError } from './other-owner.js';
export { readReplicaLogs, type ReplicaLine } from './replica-logs.js';
