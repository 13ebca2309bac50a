/** Reads and compares the copies of the data that servers have on disk. Other modules import only from this file. */
export {
  compareServers,
  mayBeStopped,
  openFolders,
  readCopy,
  type CopyComparison,
  type NamedServer,
  type ServerCopy,
} from './read-copies.js';
export {
  findConflictingCounts,
  haveDifferentCounts,
  isLeading,
  isServing,
  probeServer,
  surveyServers,
  type ProbedServer,
} from './survey-servers.js';
export { findServerFolders, versionFoldersOf, type FoundServer } from './server-folders.js';
export {
  compareWithQuorum,
  findElectionLoss,
  findOtherHistories,
  findRestartLoss,
  isMissingCommittedWrites,
  type QuorumComparison,
  type UnservedWrites,
} from './losses.js';
export type { Purpose } from './recent-files.js';
export { suggestFreshStart, suggestSetAside } from './set-aside.js';
