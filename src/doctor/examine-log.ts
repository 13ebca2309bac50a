/** Reads the log of a server, and finds known problems in it. */
import type { ServerView } from '../health/index.js';
import { Unavailable, type ServerAccess, type ServerRuntime } from '../server-access/index.js';
import { analyzeLog, type LogAnalysis } from '../server-log/index.js';
import { ignoreError } from '../runtime/ignore-error.js';

/** The number of lines to read. It is high, because stack traces and health checks fill most of a log. */
const MAX_LOG_LINES = 5000;

export async function examineLog(
  access: ServerAccess,
  state: LogAnalysis['state'],
  signal: AbortSignal,
): Promise<LogAnalysis | Unavailable> {
  const log = await access.readLog({ tail: MAX_LOG_LINES, signal });
  if (log instanceof Unavailable) return log;
  const nowMs = await log.readClock().catch(ignoreError('The time of the last log line is used instead'));
  return analyzeLog(log.lines, { nowMs, state });
}

/** Returns the state of a server as far as it is known without its log. */
export function findKnownState(
  runtime: ServerRuntime | undefined,
  { status, probeFailure }: ServerView['health'],
): LogAnalysis['state'] {
  if (runtime?.state === 'stopped') return 'stopped';
  if (status?.mode) return 'serving';
  return status?.isReadOnly || probeFailure === 'not-serving' ? 'not-serving' : undefined;
}
