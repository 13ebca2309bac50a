/** Manages ZooKeeper ensembles on a container engine. Commands and other modules import only from here. */
export { findBackupCandidates, findBackupMembers, type BackupMember } from './health/backup-member.js';
export {
  checkBackupSources,
  checkFirstSource,
  type BackupSources,
  type UnacceptedLoss,
} from './actions/files/backup-sources.js';
export {
  createTemporaryContainer,
  IDLE_COMMAND,
  removeAbandonedContainers,
  removeTemporaryContainer,
  TEMPORARY_LIFETIME_SECONDS,
  withoutRandomSuffix,
  withRandomSuffix,
  withTemporaryContainer,
} from './observe/temporary-containers.js';
export { takeDown, type DownResult } from './actions/removal/down.js';
export { checkVolumes, predictVolumes, removePassedVolumes, type VolumeOutcome } from './apply/app-volumes.js';
export { listPassedVolumes, withPassedVolumes } from './model/passed-volumes.js';
export type { RemovalResult } from './actions/removal/removal-result.js';
export { removeContainers } from './actions/removal/remove-containers.js';
export {
  ENVIRONMENT_FORMATS,
  formatEnvironment,
  readAccess,
  readEnvironment,
  readInternalAccess,
  type Environment,
} from './observe/environment.js';
export { inspectEnsemble, type ClusterSettings } from './actions/inspect.js';
export { findExecTarget, findServingTarget, type ExecTarget } from './actions/exec.js';
export { exportEnsemble, type ExportRequest, type ExportResult } from './logs/export.js';
export { listClusterNames, listClusters, listMemberStates, type ClusterSummary } from './observe/list.js';
export type { ListedMember } from './health/status/describe.js';
export { listMembers } from './health/status/list-members.js';
export { readLogs, type LogsRequest } from './logs/logs.js';
export { firstPort, memberIds } from './model/members.js';
export {
  DEFAULT_CLUSTER,
  InvalidClusterNameError,
  networkName,
  parseContainerName,
  type NamedMember,
  parseClusterName,
  LOG_FOLDER,
  SNAPSHOT_FOLDER,
  TEMPORARY_LABEL,
} from './model/names.js';
export {
  findRestoreTarget,
  planRestoredMembers,
  prepareRestoreTarget,
  restoreEnsemble,
  type MembersPlan,
  type RestoreTarget,
} from './actions/recovery/restore.js';
export { findVotingSources, restartAfterKill, type FinalCopy } from './actions/recovery/final-copy.js';
export { rescueEnsemble, type RescueResult } from './actions/recovery/rescue.js';
export { restartMembers, type RestartResult } from './actions/lifecycle/restart.js';
export { adoptAndBringUp } from './actions/up/adopt.js';
export { suggestAdoption } from './model/adoption.js';
export { listUnlabelledEnsembles } from './observe/files/copied-volumes.js';
export { readLastEpoch } from './actions/recovery/replaced-files.js';
export { findMemberByContainer, selectCluster, explicitName, suggestFirstEnsemble } from './observe/select.js';
export {
  checkDowngrade,
  imageVersion,
  isMinorDowngrade,
  skipsCreate2,
  suggestStartBeforeDowngrade,
  type Downgrade,
} from './model/image-version.js';
export { CHARSET_PROPERTY, isSwitchedOn, temporaryServerOptions, valueOfSetting } from './model/file-settings.js';
export {
  DEFAULT_SETTINGS,
  formatSetting,
  SETTING_KEYS,
  SETTINGS,
  mergeSettings,
  type ExplicitSettings,
  type HelpTier,
  type Settings,
} from './model/settings.js';
export { findAlternative, rejectMisreadValues } from './model/custom-settings.js';
export { isValidInput } from './model/valid-input.js';
export { findInvalidSetting } from './model/stored-settings.js';
export { isClusterName, isEnsembleNetwork, memberClusterOf, parseVolumeName } from './model/names.js';
export { enforcesQuotas, rejectNewMisreadValues } from './gather/stored-settings.js';
export {
  concealOldSecrets,
  concealReleasedSecrets,
  concealStoredSecrets,
  omitReferences,
  revealSecrets,
  type PrivateValues,
} from './model/private-values.js';
export { readPrivateValuesOf } from './gather/private-values.js';
export type { ActionResult } from './actions/member-actions.js';
export { formatHostFile, withAbsoluteHostPaths } from './model/host-files.js';
export { DEFAULT_KEPT_SNAPSHOTS } from './member/zoo-cfg.js';
export { toZooCfgSettings, type ZooCfgSettings } from './model/zoo-cfg-settings.js';
export { adaptCommand } from './actions/exec-command.js';
export { listSpecKeys, readSpecFields, readSpecFile, type SpecFile } from './model/spec-file.js';
export { startMembers } from './actions/lifecycle/start.js';
export {
  checkStatus,
  readStatus,
  withRenderedSuggestions,
  type StatusCheck,
  type StatusResult,
} from './health/status/status.js';
export { stopMembers } from './actions/lifecycle/stop.js';
export { UP_WITH_STORED_SETTINGS, bringUp, type UpResult } from './actions/up/up.js';
export type { UpRequest } from './plan/up-request.js';
export type { UpContext } from './gather/up-context.js';
export { WAIT_STATES, waitForEnsemble, type WaitResult } from './actions/lifecycle/wait.js';
export { watchStatus, type StatusUpdate } from './health/status/watch-status.js';
export {
  listEnsembleRequirements,
  listServerRequirements,
  meetsRequirement,
  type AccessRequirement,
} from './member/access-requirements.js';
export {
  compareServer,
  type ExternalServerSettings,
  type Protection,
  type ServerComparison,
  type SettingDifference,
} from './member/compare-server.js';
export { ZOOKEEPER_UID } from './member/files.js';
export { addUsers, type AddedUser } from './actions/users/add-users.js';
export { removeUser, type UserRemoval } from './actions/users/remove-user.js';
export { listUsers, type User, type UserChange } from './actions/users/users.js';
export { isInRecord, isRemoval, type UserState } from './observe/security/user-states.js';
export { parseUserName } from './model/security.js';
export {
  CONTAINER_USER_FOLDER,
  containerUserVariables,
  copyUserFolder,
  hasOtherCa,
  mountsUserFolder,
  readUserFolder,
} from './actions/users/container-user.js';
export { findSettingsOfVolumes } from './observe/volume-settings.js';
export { readRecord, type RestoreMark } from './model/record.js';
export { readSuperUserAccess } from './actions/users/super-credential.js';
export { heal, type HealResult } from './actions/lifecycle/heal.js';
export { FAULT_ROLES, MEMBER_FAULTS, type FaultTarget } from './model/fault.js';
export { injectFault, type FaultResult } from './faults/inject-fault.js';
export { readEphemeralPaths } from './faults/clients.js';
export { expireSessions } from './faults/expire.js';
export { planDrill, type DrillProgress, type DrillResult } from './drill/drill.js';
export { chooseScenarios, type ScenarioResult } from './drill/scenarios.js';
export { generateRunName, removeAbandoned, withEnsemble } from './actions/lifecycle/run.js';
export { traceEnsemble, traceFolder, traceServers } from './logs/trace.js';
export { findCurrentId } from './observe/current-id.js';
export {
  compareAddresses,
  locateEnsembles,
  locateOtherEnsembles,
  type AddressCandidates,
  type AddressRelation,
} from './observe/locate-ensemble.js';
export { findAddressOwners } from './observe/address-owners.js';
export { findPurgeObstacles, refreshAfterPurge } from './actions/files/purge-guard.js';
export { listMemberVolumes, type MemberVolumes } from './actions/files/member-volumes.js';
export { suggestRenewal } from './model/renewal.js';
export { imageOf } from './model/container-image.js';
export { suggestImageUpdate } from './gather/image.js';
export {
  describeLeftBehind,
  isLeftBehind,
  readDependentLabels,
  removeLeftBehind,
} from './actions/lifecycle/run-dependents.js';
export { withLabelledVolumes } from './actions/lifecycle/run-volumes.js';
export {
  APP_LABEL,
  BALANCER_LABEL,
  hasOwnLabel,
  matchesLabels,
  mayBeServiceOf,
  selectWithOwnLabel,
  suggestServiceRemovals,
} from './observe/app-containers.js';
export { createPortCheck } from './placement/port-choice.js';
export { DNS_OPTIONS } from './member/name-resolution.js';
export { canSetDnsOptions } from './placement/dns-options.js';
export { findProjectOfEnsemble, isInProjectOf, mayBeInProjectOf, projectEnsembleName } from './model/project.js';
export { describeCurrentProcess, isCertainlyDead, isCertainlyRunning } from './observe/process-owner.js';
export { findEnsembleOwner, type EnsembleOwner } from './observe/ensemble-owner.js';
