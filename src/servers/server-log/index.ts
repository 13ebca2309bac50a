/**
 * Reads what any ZooKeeper server logs. Every pattern for the messages of a server is in this module.
 *
 * `status` uses only `patterns/`. `catalog/` and `elections/` have their own index, because only the doctor loads them.
 * A pattern for an INFO message also needs an entry in `needed-messages.ts`, or `--log-level warn` hides that message.
 * A pattern with `templates` is also the catalog's row for its fault, so its texts must work without captures.
 */
export { analyzeLog, LOG_PATTERNS, RECENT_LOG_MS, type LogAnalysis, type LogFinding } from './analyze.js';
export type { LogEntry } from './entries.js';
export { CONFIG_FILE, SettingsFix, withSettings } from './settings-fix.js';
export { quoteLog } from './quote.js';
export { readSavedLog, type SavedSource } from './saved/saved-log.js';
export { isLoading } from './load-crash.js';
export { bufferSizeFor, CORRECT_EXCEPTION, type LogRemedy } from './patterns/pattern.js';
export { Timeline, type TraceEvent, type TraceOutput } from './trace/timeline.js';
export { traceSavedLogs } from './trace/trace-saved.js';
export { findLoadedDigest, showsMissingTransactions, readStarts, type ServerStart } from './startup.js';
export { isInformativeLine, parseExpiredSession, isEvidenceLine, parseSnapshotSync } from './single-lines.js';
export { readUnlistedLearners } from './unlisted-learners.js';
export { findExpiries, traceSession, type Expiry } from './expiries.js';
export { mentionsServer, parseLineFields } from './line-fields.js';
export { readLoggedSettings } from './logged-settings.js';
export { showsServing, splitRuns } from './server-state.js';
export { readTlsMismatch } from './tls-mismatch.js';
export { NEEDED_INFO_MESSAGES } from './needed-messages.js';
export { analyzeOutage } from './saved/explain-outage.js';
export { OutageTracker } from './saved/outage-tracker.js';
export { findStartPhase, type StartPhase } from './start-phase.js';
export { showsWriteError } from './write-errors.js';
export { DECOMPRESS_LOG } from './saved/saved-text.js';
