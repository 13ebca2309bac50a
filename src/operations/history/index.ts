/** Reads the past of znodes from snapshots and logs, and plans how to undo changes. */
export { chooseUndo, isUnclear, type UndoChoice } from './choose-undo.js';
export type { Deletion, UndoPoint } from './deletions.js';
export { History, type HistoryEntry } from './history.js';
export { readPastTree } from './past-tree.js';
export { planTreeRestore, type TreeRestoreContext, type TreeRestorePlan } from './plan-tree-restore.js';
export { findDeletion, planUndo, type UndoPlan } from './undo/plan-undo.js';
export { findUndoPoint } from './versions/find-undo-point.js';
export type { PastValue } from './versions/past-state.js';
export { VersionReader, type PastChange } from './versions/read-versions.js';
