/** Reads what any ZooKeeper server logs. Every pattern for the messages of a server is in this module. */
export { analyzeLog, RECENT_LOG_MS, type LogAnalysis, type LogFinding } from './analyze.js';
export { describeSavedLog, readSavedLog, type SavedLine, type SavedSource } from './saved/saved-log.js';
export { parseLogEntry, type LogEntry } from './log-entry.js';
export { ZabReader, type ZabStep } from './zab-reader.js';
export { LOADING_FRAME, isLoading } from './load-crash.js';
export { bufferSizeFor, type LogRemedy } from './patterns/pattern.js';
