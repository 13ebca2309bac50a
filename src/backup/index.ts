/** Reads ZooKeeper's files: backups, restores and history. Commands import only from here. */
export { backUp } from './backup.js';
export { backupName, findBackupsToRemove, writeBackupFile } from './backup-file.js';
export type { BackupManifest } from './formats/manifest.js';
export type { Deletion, UndoPoint } from './deletions.js';
export { chooseUndo, type UndoChoice } from './choose-undo.js';
export { History, type HistoryEntry } from './history.js';
export { rescue } from './rescue.js';
export { restore } from './restore.js';
export type { RestoreResult } from './restore-request.js';
export { readBackup } from './sources/read-backup.js';
export { formatPoint, formatStamp, parseLogPoint, type LogPoint } from './log-point.js';
export type { NamedLocation } from './sources/find-data.js';
export { openData, type DataOrigin } from './sources/open-data.js';
export { withProgress, type DataSource } from './sources/data-source.js';
export type { LogFault } from './formats/log-chain.js';
export { planBackup, type BackupOutcome } from './plan-backup.js';
export { planTreeRestore } from './plan-tree-restore.js';
export { readPastTree } from './past-tree.js';
