/** Reads what the clients of ZooKeeper log: the Java client, Curator and kazoo. */
export { analyzeClientLog, type ClientProblem } from './analyze.js';
export { classifyClientEntry, isClientLog, isFromClientLibrary } from './classify.js';
export { explainFromServers, formatAt, type ClientLog, type ServerLog, type ServerSide } from './correlate.js';
export { withLibraryFrames } from './frames.js';
