/** Reads the past of znodes from snapshots and logs, and plans how to undo changes. */
export type { ChangeSummary } from './changes/latest-changes.js';
export type { RunSummary } from './changes/latest-runs.js';
export { planChangeUndo, type ChangeUndoPlan } from './changes/plan-change-undo.js';
export { chooseUndo, isUnclear, type UndoChoice } from './deletions/choose-undo.js';
export type { Deletion, UndoPoint } from './deletions/deletion-list.js';
export { History, type HistoryEntry } from './history.js';
export { planLostWritesRestore } from './plan-lost-writes.js';
export { readPastTree } from './past-tree.js';
export {
  checkRestorable,
  planTreeRestore,
  type TreeRestoreContext,
  type TreeRestorePlan,
} from './plan-tree-restore.js';
export { listUndoSuggestions, type UndoSuggestion } from './suggest-undo.js';
export { findDeletion, planUndo, type UndoPlan } from './undo/plan-undo.js';
export { findDeletionOf } from './versions/find-deletion-of.js';
export type { PastValue } from './versions/past-state.js';
export { VersionReader, type PastChange } from './versions/read-versions.js';
