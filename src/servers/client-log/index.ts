/** Reads what the clients of ZooKeeper log: the Java client, Curator and kazoo. */
export {
  analyzeClientLog,
  bySpecificity,
  endsConnection,
  isAboutAuthentication,
  isOverBefore,
  MAX_RETRY_PAUSE_MS,
  MAX_SHUTDOWN_MS,
  type ClientAnalysis,
  type ClientProblem,
} from './analyze.js';
export { classifyClientEntry, isClientLog, isFromClientLibrary } from './classify.js';
export { explainFromServers, formatAt, type ClientLog, type ServerLog, type ServerSide } from './correlate.js';
export { withLibraryFrames } from './frames.js';
export { findDestination, type Destination, type DialledServer } from './destination.js';
export { findClaimedPath, findClueIn, findDataClue, reportsLostData, type DataClue } from './lost-data.js';
export { readProjectLogs, START_TOLERANCE_MS, type ProjectLogs } from './read-project.js';
