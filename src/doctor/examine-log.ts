/** Reads the log of a server's container, and finds known problems in it. */
import type { MemberView } from '../cluster/index.js';
import { analyzeLog, type LogAnalysis } from '../server-log/index.js';
import type { InspectorOptions } from '../connection/index.js';
import type { ContainerDetails, LogLine } from '../engine/index.js';
import { ignoreError } from '../runtime/ignore-error.js';

export type ServerLog = LogAnalysis;

/** The number of lines to read. It is high, because stack traces and health checks fill most of a log. */
const MAX_LOG_LINES = 5000;

/** Returns the analysis of a container's log, or undefined if it cannot be read, as with some log drivers. */
export function examineLog(
  container: ContainerDetails,
  { queryEngine, signal }: Pick<InspectorOptions, 'queryEngine'> & { readonly signal: AbortSignal },
  { status, probeFailure }: MemberView['health'],
): Promise<ServerLog | undefined> {
  // If the client port does not respond, the state is read from the log.
  let runningState: LogAnalysis['state'];
  if (status?.mode) runningState = 'serving';
  else if (status?.isReadOnly || probeFailure === 'not-serving') runningState = 'not-serving';
  const state = container.state === 'running' || container.state === 'paused' ? runningState : 'stopped';
  return queryEngine(async (engine) => {
    const lines: LogLine[] = [];
    for await (const line of engine.logs(container.id, { tail: MAX_LOG_LINES, signal })) lines.push(line);
    return analyzeLog(lines, { nowMs: await engine.readClock(), state });
  }).catch(ignoreError('The check of the log is reported as unknown'));
}
