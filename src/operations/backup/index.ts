/** Reads ZooKeeper's files: backups, restores and history. Commands import only from here. */
export { backUp, ensembleSubject } from './backup.js';
export type { BackupSubject } from './backup-subject.js';
export { writeBackupFile } from './backup-file.js';
export { backUpBeforeDowngrade, checkEnsembleLogs } from './downgrade.js';
export {
  describeBackupLoss,
  describeSkippedCheck,
  describeUnconfirmed,
  type BackupManifest,
} from './formats/manifest.js';
export type { Deletion, UndoPoint } from './deletions.js';
export { chooseUndo, isUnclear, type UndoChoice } from './choose-undo.js';
export { History, type HistoryEntry } from './history.js';
export { restore } from './restore.js';
export type { RestoreResult } from './restore-request.js';
export { planUnpack } from './unpack/plan-unpack.js';
export type { SourceContext } from './sources/engine-locations.js';
export { prepareData, type DataSummary, type UnpackOrigin } from './unpack/prepare-data.js';
export { readBackup } from './sources/read-backup.js';
export { formatPoint, formatStamp, parseLogPoint, type LogPoint } from './log-point.js';
export type { NamedLocation } from './sources/find-data.js';
export { openData, openReachableLogs, type DataOrigin, type HistoryOrigin } from './sources/open-data.js';
export { withProgress, type DataSource } from './sources/data-source.js';
export type { LogFault } from './formats/log-chain.js';
export { planBackup, type BackupOutcome } from './plan-backup.js';
export { planTreeRestore, type TreeRestoreContext, type TreeRestorePlan } from './plan-tree-restore.js';
export { findDeletion, planUndo, type UndoPlan } from './undo/plan-undo.js';
export { readPastTree } from './past-tree.js';
export { findUndoPoint } from './versions/find-undo-point.js';
export { VersionReader, type PastChange } from './versions/read-versions.js';
export type { PastValue } from './versions/past-state.js';
export type { ExternalNames } from './external/names.js';

/** Loads the backup of servers that zkd does not manage. */
export const loadExternalBackup = () => import('./external/subject.js');
