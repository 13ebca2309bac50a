/** Describes the applications whose own data depends on their znodes. Other modules import from here only. */
export type { Application, Election } from './application.js';
export { ApplicationCensus } from './census.js';
export { DangerList, type Danger } from './dangers.js';
export { jsonFieldReader } from './json-data.js';
export { APPLICATIONS, applicationsNamed, isDeleteRequest, matchVitalZnode, recognize } from './recognize.js';
export type { Installation } from './recognize.js';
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
  describeRemoval,
  describeSetback,
  describeUnknownSetback,
  listStepsBeforeRecovery,
  STOP_ANY_APPLICATION,
} from './warnings.js';
