/**
 * Stores configuration in ZooKeeper and delivers it to containers. Commands and other modules import from here only.
 */
export type { AfterDelivery } from './delivery/after-delivery.js';
export {
  planStartFiles,
  writeStartFiles,
  type StartFilesPlan,
  type StartFilesRequest,
} from './delivery/before-start.js';
export { changeKeys, type ChangeResult } from './store/change.js';
export type { DeliverySpec } from './delivery/plan-delivery.js';
export type { DeliveryResult } from './delivery/service-delivery.js';
export { planSingleDelivery, type SingleDelivery } from './delivery/single-delivery.js';
export { hasFile, type DeliveryOutcome, type DeliveryRules } from './delivery/container-update.js';
export { keysSource, templateSource } from './delivery/delivery-source.js';
export {
  findGoneTargets,
  findNamedTarget,
  forgetTargets,
  readDeliveryStatus,
  type DeliveryStatus,
  type TargetStatus,
} from './delivery/delivery-status.js';
export {
  findRepeatedDeliveries,
  groupByFormat,
  type DeliveryOverrides,
  type LookupContext,
} from './delivery/earlier-deliveries.js';
export { findLastingId, SealedFile } from './delivery/sealed-file.js';
export { passOnSharedFiles, rejectContestedFiles, takeBackSharedFiles } from './delivery/shared-files.js';
export { readStoredDeliveries } from './delivery/stored-deliveries.js';
export { parseStartFile } from './delivery/parse-start-file.js';
export {
  deliveryFailedError,
  describeOmitted,
  documentOf,
  outdatedReplicasError,
  type SyncDocument,
} from './delivery/delivery-errors.js';
export { findNamedTargets } from './delivery/named-targets.js';
export { parseFilePath, parseTarget, type NamedTarget, type TargetSelector } from './delivery/delivery-targets.js';
export {
  changesOf,
  compareWithFile,
  findCertainDifferences,
  conditionsOf,
  collectionChangesOf,
  isExtra,
  prefixOf,
  withLineOfKey,
  type KeyComparison,
  type KeyDifference,
} from './formats/differences.js';
export type { KeyEvent } from './store/events.js';
export { checkFile, runReloadCommand, sendReloadSignal, type FileCommand } from './files/file-commands.js';
export { resolveOwner } from './files/file-owner.js';
export { followConfiguration, followDespiteErrors, type FollowRequest } from './store/follow.js';
export { formatYaml, type YamlValue } from './formats/format-yaml.js';
export { selectReadableCollections } from './formats/readable-collections.js';
export { isFolder, selectKey } from './store/get-key.js';
export { reconcileDeliveries, type ReconcileRequest } from './delivery/reconcile-deliveries.js';
export { KEY_FORMATS } from './formats/key-formats.js';
export { parentOf, parseKey } from './store/keys.js';
export { FILE_FORMATS, type ConfigurationFile } from './formats/configuration-file.js';
export { parseFile, type FileOptions } from './formats/parse-file.js';
export {
  copyDeliveredFiles,
  listPathsOfDeliveries,
  listUntriedPaths,
  moveDeliveryRecords,
} from './delivery/hand-over.js';
export { isReloadDue, updateFile, previewFileUpdate, type OutputFile } from './files/update-file.js';
export type { ChangedKey, CollectionChange, KeyChange } from './store/plan.js';
export {
  findEmptyCollections,
  typeWithValue,
  type Collections,
  type CollectionType,
  type ValueType,
} from './store/types.js';
export { previewKeys } from './store/preview.js';
export { readConfiguration, type Configuration, type ConfigurationKey, type KeyRange } from './store/read.js';
export { readName } from './store/read-name.js';
export { renderTemplate } from './templates/render-template.js';
export { parseMaxUnavailable, type MaxUnavailable } from './delivery/rolling.js';
export { runWithKeys, type OnChange, type RunListener, type RunWithKeysRequest } from './files/run-with-keys.js';
export { findSecrets } from './store/secrets.js';
export { followSources, readSources } from './templates/sources.js';
export type { Sources } from './templates/template-data.js';
export { TEMPLATE_SIZE_LIMIT } from './templates/template-limits.js';
export { listConfigurationRoots } from './store/state.js';
export { describeLoneProfile } from './store/profiles.js';
export { keepFileCurrent } from './files/keep-file.js';
export { watchKeys } from './store/watch-keys.js';

/** The default root of the configuration. */
export const CONFIGURATION_ROOT = '/config';
export type { Skip, SkippedContainer } from './delivery/skips.js';
export { type StartFile, mayMissStartFiles, missingStartFilesError } from './delivery/start-files.js';
export { describeDeniedTypes, type DeniedTypes } from './store/denied-types.js';
export { listFileWarnings } from './formats/file-warnings.js';
