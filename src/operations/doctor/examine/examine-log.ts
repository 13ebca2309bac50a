/** Reads the log of a server, and finds known problems in it. */
import type { ServerView } from '../../../servers/health/index.js';
import {
  Unavailable,
  type ProcessFacts,
  type ServerAccess,
  type ServerRuntime,
} from '../../../servers/access/index.js';
import { refineFindings } from '../../../servers/server-log/catalog/index.js';
import { analyzeLog, RECENT_LOG_MS, type LogAnalysis } from '../../../servers/server-log/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { toLogTime } from '../../../runtime/text/log-time.js';

/** The number of lines to read. It is high, because stack traces and health checks fill most of a log. */
const MAX_LOG_LINES = 5000;

interface KnownFacts extends Pick<ServerView, 'health'> {
  readonly runtime: ServerRuntime | undefined;
  /** The facts of a server on a host that has no process. They are read at the same time as the log. */
  readonly stopped: Promise<ProcessFacts | undefined>;
}

export async function examineLog(
  access: ServerAccess,
  { runtime, health, stopped }: KnownFacts,
  signal: AbortSignal,
): Promise<LogAnalysis | Unavailable> {
  const log = await access.readLog({ tail: MAX_LOG_LINES, since: findSettledStart(runtime), signal });
  if (log instanceof Unavailable) return log;
  const nowMs = await log.readClock().catch(ignoreError('The time of the last log line is used instead'));
  // A server logs nothing when it is stopped, so its last failures to reach its peers would look current.
  const hasEnded = (await stopped)?.listeningHosts.length === 0;
  const state = hasEnded ? 'stopped' : findKnownState(runtime, health);
  return refineFindings(analyzeLog(log.lines, { nowMs, state, secrets: log.secrets }));
}

/**
 * Returns the start of a pod's container that has run for a while. At log level ERROR, nothing else shows that the
 * server has recovered from the fault in the log of the previous container.
 */
function findSettledStart(runtime: ServerRuntime | undefined): string | undefined {
  const startedAtMs = runtime?.pod?.startedAtMs ?? NaN;
  return Date.now() - startedAtMs > RECENT_LOG_MS ? toLogTime(startedAtMs) : undefined;
}

/** Returns the state of a server as far as it is known without its log. */
function findKnownState(
  runtime: ServerRuntime | undefined,
  { status, probeFailure }: ServerView['health'],
): LogAnalysis['state'] {
  if (runtime?.state === 'stopped') return 'stopped';
  if (status?.mode) return 'serving';
  return status?.isReadOnly || probeFailure === 'not-serving' ? 'not-serving' : undefined;
}
