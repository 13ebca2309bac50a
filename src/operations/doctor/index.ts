/** Finds out what is wrong with any ZooKeeper. Commands import only from here. */
export type { Conclusion } from './conclusion/conclude.js';
export { createReport, mapAdvice, type CheckResult, type Report } from './report.js';
export { reportEngineFailure } from './engine-failure.js';
export { examine } from './examine-servers.js';
export { examineSavedLogs, type SavedLogs, type Since } from './examine/examine-saved-logs.js';
export type { Facts } from './facts.js';
export type { MessageGroup } from './message-groups.js';
export type { ServerFacts } from './server-facts.js';
export { STATUSES } from './finding.js';
export { affectsExitCode } from './diagnose.js';
export { examineProject } from './project/examine-project.js';
