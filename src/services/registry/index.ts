/** Registers containers as services in ZooKeeper. Commands and other modules import from here only. */
export { addressHolders, type AddressHolders } from './records/address-holders.js';
export { ADVERTISE_MODES } from './records/advertise.js';
export { runAgent, type AgentContext, type AgentRules } from './agent/agent.js';
export type { AgentLogEntry } from './agent/agent-log.js';
export {
  describeFilter,
  findFilterMismatch,
  networkFilter,
  parseFilterTerm,
  toFilter,
} from './records/container-filter.js';
export { describeLostNetwork } from './records/lost-network.js';
export { classifyContainer, describeContainerState, hasStopped, findStateProblem } from './records/container-state.js';
export { isInstanceOf, listServices } from './records/container-services.js';
export { ContainerObserver, STOP_GRACE_MS } from './agent/container-observer.js';
export { readDrift, type Drift } from './agent/drift.js';
export {
  claimsAddresses,
  findAgent,
  hasClaimingAgent,
  type AgentPresence,
  type ProcessCheck,
} from './agent/running-agent.js';
export {
  describeAgentWait,
  describeOutdatedAgent,
  replaceFilterCommand,
  startAgentCommand,
  withAgentAdvice,
  type MissingAgent,
} from './agent/agent-advice.js';
export { findObstacleToRepeat } from './agent/stored-rules.js';
export { removeBackgroundHolders } from './agent/automatic-lease.js';
export {
  explainUnregistered,
  NO_EXPLANATION,
  type Explanation,
  type Unregistered,
  type UnregisteredQuery,
} from './agent/unregistered.js';
export type { ContainerRow } from './agent/list-all.js';
export { listServiceRows, type LocalLookups } from './agent/list-services.js';
export { describeTags, selectEndpoints, withTags } from './records/filter-instances.js';
export { followRegistry } from './records/follow-registry.js';
export { findRegistryId, identifyRegistry } from './records/identify-registry.js';
export { joinContainers, type EngineView, type Registration } from './records/join-containers.js';
export {
  effectiveHealth,
  HEALTH_POLICIES,
  labelledService,
  mayBelongToService,
  namedServices,
  NO_PORT,
  PAYLOADS,
  SERVICE_LABEL,
  springPayloadWarning,
  type ServicePort,
  METADATA_LABEL,
  splitTags,
  imageBaseName,
  explainNoService,
  type HealthPolicy,
} from './records/labels.js';
export { listRegistrations, viewEngine, type Registrations, type RegistryQuery } from './records/list-registrations.js';
export { CONNECT_VARIABLE, RUN_LABEL } from './ownership/run-label.js';
export {
  describeIdentity,
  hasKnownServers,
  ownershipOf,
  parseIdentity,
  type RegistryIdentity,
} from './ownership/identity.js';
export {
  belongsElsewhere,
  describeOtherOwner,
  describeOtherScope,
  findOtherRoot,
  ownerLabels,
  readOwner,
  type Owner,
  type Scope,
  type StoredOwner,
} from './ownership/owner.js';
export {
  findExclusion,
  findMismatch,
  type ExclusionRules,
  type RivalAccess,
  type SelectedRegistry,
} from './records/exclusion.js';
export { completeOwners, inspectWithOwners } from './ownership/complete-owner.js';
export { identifyServers, isServer, locateServers, networksOf, resolveOnNetwork } from './ownership/identify.js';
export { planRegisterOnce, previewAgent, type RegisterOnceResult } from './agent/register-once.js';
export {
  waitForContainerExit,
  waitForExitCode,
  planDeregistration,
  planRegistration,
  type RegisteredInstance,
} from './agent/register.js';
export { readRegistry, type RegistryView } from './records/read-registry.js';
export { DEFAULT_ROOT, rootFlags } from './ownership/default-root.js';
export { encodeName, servicePath } from './records/registry-paths.js';
export { observeContainers } from './agent/follow-engine.js';
export { chooseInstance, findShortage, STRATEGIES, selectUsable } from './records/resolve.js';
export { hasAddress, hasOnlyWorkers, isWorker, noAddressError, type AddressedRegistration } from './records/workers.js';
export { selectContainer, selectInstances } from './records/select-instance.js';
export { watchRegistrations, type RegistrationEvent } from './records/watch-registrations.js';
export { awaitNameHolder } from './records/name-holder.js';
export { balancerNameOf } from './ownership/balancer-names.js';
export {
  defaultNameOf,
  fallbackName,
  findOwnName,
  hasDefaultName,
  mayBeDefaultName,
  preferOwnName,
  isInSeries,
} from './records/fallback-names.js';
export {
  acquireLease,
  releaseLease,
  findLeaseHolder,
  agentLeasePath,
  isNextLease,
  type LeaderLease,
  type LeaseOptions,
} from './agent/leader-lease.js';
export { bindToLease, runUnderLease, waitAgainIfDelayed, type Clients } from './agent/leased-engine.js';
export { composeProjectOf, fullNetworkName } from './records/compose.js';
export {
  type Marks,
  drainedContainerAt,
  drainedContainerOf,
  gateMark,
  isDrained,
  passMark,
  readMarks,
  removeMark,
  restartedContainerOf,
  restartMark,
  setMark,
} from './records/marks.js';
export { changeRestartMark, planDrainMark } from './records/drain-records.js';
export { announceRestart, hasAnnouncedRestart, isRestartedOnPurpose } from './records/announced-restarts.js';
export { acquireServiceLease, serviceLeasePath, type ServiceWork } from './agent/service-lease.js';
export { explainMissing, readAgentView, type AgentView, type MissingRecord } from './agent/explain-missing.js';
export { listAgentRoots } from './agent/agent-roots.js';
export type { ZkdRecord } from './records/records.js';
export { projectFilter } from './records/container-filter.js';
