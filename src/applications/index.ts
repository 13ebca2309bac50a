/**
 * Describes the applications whose own data depends on their znodes. Other modules import from here only. To add one,
 * write a file such as `kafka.ts` and its page of the manual, and list it in `recognize.ts`.
 *
 * A plan gets its warnings in one of three ways:
 * - If it reads the znodes that it changes, from an `ApplicationCheck`, which takes those paths and returns risks.
 * - If it replaces all data, from an `ApplicationCensus` of each of the two states.
 * - If it cannot know which writes are lost, from `findApplications`, which uses the inventories of the servers' files.
 *
 * If a serving ZooKeeper shows a `LiveProcess` of an endangered installation, the change is refused instead. A warning
 * is marked with `aboutApplications`. `confirmChange` then gives the user time to cancel.
 *
 * A description also has rules for an undo (`undo-rules.ts`): the znodes whose versions have a meaning, the steps that
 * follow, and the application's own bookkeeping.
 */
export type { Application, Election } from './application.js';
export { ApplicationCensus } from './census.js';
export { DangerList, type Danger } from './dangers.js';
export { jsonFieldReader } from './json-data.js';
export {
  APPLICATIONS,
  applicationsNamed,
  findLiveProcesses,
  isDeleteRequest,
  matchVitalZnode,
  recognize,
} from './recognize.js';
export type { Installation, LiveProcess } from './recognize.js';
export { solrCandidateName } from './solr.js';
export {
  describeLosses,
  isAtomicTree,
  isBookkeeping,
  isSettingsZnode,
  matchVersionedZnode,
  settingsPathOf,
  UndoEffects,
  type InstallationEffects,
} from './undo-effects.js';
export type { LoggedSettings, Site, UndoWrite, WriteKind } from './undo-rules.js';
export {
  ANY_APPLICATION,
  ANY_PAGE,
  describeRemoval,
  describeSetback,
  describeUnknownSetback,
  listStepsBeforeRecovery,
  runningApplicationError,
  STOP_ANY_APPLICATION,
} from './warnings.js';
