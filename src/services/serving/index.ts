/** Decides whether a replica works, and takes it out of service and back. Other modules import only from here. */
export { describeRelease, listAbandonedDrains, releaseAbandonedDrains } from './abandoned-drains.js';
export { awaitAgent, isAgentRunning } from './await-agent.js';
export { awaitBalanced } from './await-balanced.js';
export { acceptsConnections, awaitReturn, awaitServing } from './await-serving.js';
export { adviseOnBrokenBalancers, findBalancerFailures, rejectLastServer } from './balancer-guards.js';
export {
  classifyCondition,
  classifyReplica,
  isOutOfOrder,
  readCondition,
  type Condition,
  type ReplicaState,
} from './condition.js';
export {
  describeExit,
  detectCrash,
  detectExternalStop,
  findCrash,
  findExit,
  isGone,
  isRemoved,
  stoppedError,
  type Crash,
} from './container-exits.js';
export { listDrainResults, planForSelection, type DrainReport } from './drain-selection.js';
export { planDrain, planUndrain } from './drain.js';
export {
  findInstance,
  findVisibleInstance,
  readVisibleMarks,
  POLL_INTERVAL_MS,
  type Instance,
  type ServingContext,
} from './instance.js';
export { adviseOnRollout, BEING_REPLACED, isBeingReplaced } from './last-replica.js';
export { stopAfterDrain } from './stop-after-drain.js';
export { takeTurn, type Turn } from './take-turn.js';
export { UpdatedReplicas, type Setback } from './updated-replicas.js';
export { awaitComeback, confirmUnnotified, waitUntilHealthy } from './wait-until-healthy.js';
export { awaitStable } from './await-stable.js';
export { describeExclusions } from './check-agent.js';
export type { HealthTimeout } from './health-wait.js';
export { isNotReady } from './not-ready-error.js';
export { nextName } from './next-name.js';
export { awaitRegistered } from './await-registered.js';
export { awaitCondition } from './await-condition.js';
