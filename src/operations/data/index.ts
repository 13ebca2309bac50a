/** Finds, opens and replays the snapshots and logs of servers, folders and backups. */
export { LogChain, type LogFault } from './formats/log-chain.js';
export {
  describeBackupLoss,
  describeSkippedCheck,
  describeUnconfirmed,
  formatManifest,
  MANIFEST_NAME,
  parseManifest,
  type BackupFile,
  shownManifest,
  type BackupManifest,
  type ExternalOrigin,
  type SkippedCheck,
  type Unconfirmed,
} from './formats/manifest.js';
export {
  incompleteDataError,
  loadData,
  lossHandler,
  type DataVisitor,
  type LoadedState,
  type LoadRequest,
} from './load-data.js';
export {
  compareToPoint,
  formatPoint,
  formatStamp,
  parseLogPoint,
  type LogPoint,
  type TransactionStamp,
} from './log-point.js';
export { readTransactionLogs, type LogBatch } from './read-logs.js';
export { findLogEnd, findLogStart, findOldestRecord, type Bound } from './select-logs.js';
export { findBestCopy, type BestCopy } from './sources/best-copy.js';
export {
  sourceOf,
  takeBytes,
  withProgress,
  type DataSource,
  type LocatedFolder,
  type ReadContext,
} from './sources/data-source.js';
export type { SourceContext } from './sources/engine-locations.js';
export { accessEach } from './sources/external-servers.js';
export { listSnapshots } from './sources/find-committed.js';
export type { NamedLocation } from './sources/find-data.js';
export { findFolders } from './sources/find-folders.js';
export { groupLocations, type LocationContent } from './sources/group-locations.js';
export { openFolder } from './sources/local-files.js';
export { readFromAnyMember } from './sources/lost-members.js';
export { listServedFiles, openMemberFiles, toDataSource } from './sources/member-files.js';
export {
  factsOf,
  openData,
  openMemberLogs,
  openMembers,
  openReachableLogs,
  type DataOrigin,
  type EnsembleFacts,
  type HistoryOrigin,
  type LiveOrigin,
  type OpenedData,
} from './sources/open-data.js';
export { haveOneHistory } from './one-history.js';
export { searchEarlierData, type EarlierData } from './earlier-data.js';
export {
  hasLogs,
  hasSnapshots,
  ROUNDING_MS,
  standsAlone,
  startedTogether,
  type FolderContent,
} from './sources/list-data-folders.js';
export {
  inspectRelatedContainers,
  listOlderFolders,
  readVolumeTimes,
  searchEngine,
  type FoundData,
  type MountedFolder,
  type RelatedContainer,
  type Rival,
  type UnusedFolder,
} from './sources/search-engine.js';
export { readBackup } from './sources/read-backup.js';
export { DIVERGED_HEADING, filesOf, readServers } from './sources/take-stock.js';
export { withEmptySnapshot, withOmittedSnapshot } from './sources/empty-start.js';
export { chooseTemporaryImage } from './sources/temporary-image.js';
export { findVolumesWithData } from './sources/list-data-folders.js';
