/** Reads, writes and watches trees of znodes. Commands and other modules import from here only. */
export { checkCopyRoots, planCopy } from './transfer/copy.js';
export { diffTrees, type Difference } from './transfer/diff.js';
export { checkSameNode, editNode, type EditResult } from './edit.js';
export { exportTree, type ExportResult } from './transfer/export.js';
export { mayBeComplete } from './transfer/earlier-export.js';
export { findNodes, type FindQuery, type FoundNode } from './tree/find.js';
export { holdNode } from './hold.js';
export type { TreeWritePlan, WriteHooks, WriteRequest } from './transfer/plan-write.js';
export { planImport } from './transfer/import.js';
export { planMissingImport, type MissingImportPlan } from './transfer/import-missing.js';
export { listChildren, listTree, type ListedNode, type TreeNode } from './tree/list.js';
export { planQuotaRemoval, planQuotaUpdate, type QuotaChange } from './quota/change-quota.js';
export { LIMIT_NAMES, type QuotaLimits } from './quota/quota-format.js';
export { listQuotas, noQuotaError, withQuotaStore } from './quota/quota-store.js';
export type { Quota, QuotaUsage } from './quota/quota-store.js';
export { planFolderExport, type FolderExportResult } from './folder/export-folder.js';
export { checkFolderFits, planFolderImport } from './folder/import-folder.js';
export { scanFolder } from './folder/scan-folder.js';
export { applyMove, predictCounterError } from './move/apply-move.js';
export { planMove, type MovePlan, type MovePreview, type StepwiseReason } from './move/plan-move.js';
export { chooseAcls, createNode, type CreateRequest } from './create.js';
export type { NodeAction } from './transfer/write-tree-node.js';
export type { WriteTreeMode, WriteTreeOptions, WriteTreeResult } from './transfer/write-tree-options.js';
export type { MissingParent } from './transfer/parents.js';
export { readExport } from './transfer/read-export.js';
export { readTree, type LiveRecord } from './transfer/read-tree.js';
export type { SourceParent, TreeRecord } from './transfer/record-format.js';
export {
  checkExists,
  checkRemovable,
  checkNodeRemoval,
  planNodeRemoval,
  planTreeRemoval,
  type RemovalPlan,
} from './tree/plan-removal.js';
export { ApplicationCheck } from './tree/application-check.js';
export { readStat } from './tree/removal-guard.js';
export { checkVersion, findChange } from './tree/revision.js';
export {
  planMatchRemoval,
  type KeepReason,
  type KeptMatch,
  type MatchRemovalPlan,
  type PlannedTree,
} from './tree/plan-match-removal.js';
export { removeMatches, removeTree } from './tree/remove-tree.js';
export { planTreeAcl, reservedAclCommands, type AclGroup, type TreeAclPlan } from './tree/plan-tree-acl.js';
export { planNodeAcl } from './tree/plan-node-acl.js';
export type { CheckedPlan, ExposureCause, Risk } from './tree/risk.js';
export { isClosed, isSecret, isSecretUnder, readAclsToRoot } from './tree/secrecy.js';
export { setTreeAcl } from './tree/set-tree-acl.js';
export { viewTree, type TreeView, type TreeViewNode } from './tree/tree-view.js';
export { countDescendants, countUsage, measureUsage, type Usage, type UsageEntry } from './tree/usage.js';
export { walk } from './tree/walk.js';
export type { WatchContext, ZnodeEvent } from './watch/watch-request.js';
export { nodeCondition, type NodeGoal } from './watch/node-condition.js';
export { watchTree } from './watch/watch.js';
export { previewWrite, writeNode, type WriteResult } from './write.js';
export { writeAcl } from './tree/write-acl.js';
export { absolutePath, commonAncestor, comparePaths, isReserved, isWithin, relativePath } from './tree/tree-path.js';
export {
  COUNTER_CHILD_NAME,
  hasLowCounters,
  DEFAULT_COUNTER_LIMIT,
  type CounterOutcome,
  type CounterReport,
  type CounterScope,
  type LowCounter,
} from './transfer/counters.js';
export { planRevert, type RevertPlan } from './transfer/revert-plan.js';
export { ApplicationUndo } from './transfer/application-undo.js';
export type { VersionReport, VersionResult } from './transfer/versions.js';
export { isSameAcl } from './transfer/same-node.js';
export { rehearse } from './transfer/rehearse.js';
export { planUndelete, type DeletedRecord, type RecreatedNode, type UndeletePlan } from './transfer/undelete-plan.js';
export { planLostWrites, type KeptNode, type LostWritesPlan, type Omissions } from './transfer/lost-writes-plan.js';
export { planUnwrite, type SkippedNode, type UnwritePlan, type WrittenNode } from './transfer/unwrite-plan.js';
export { hasSequenceNumber } from './transfer/implied-counter.js';
export { isTemporaryAcl } from './transfer/temporary-acl.js';
export { Spool } from './spool/spool.js';
export type { PastRecord, PastTree } from './transfer/compare-past.js';
export { RECORD_CODEC } from './transfer/codecs.js';
export { PathSorter, type SortRules } from './transfer/path-sorter.js';
export { Scratch } from './spool/scratch.js';
export { decompress } from './compressed.js';
