/** Describes a container whose server has ended by itself. Pure. */
import { CRASH_LOOP_RULES, isInCrashLoop } from '../../../runtime/crash-loop.js';
import { describeCrashLoop } from '../../../servers/access/index.js';
import { isInformativeLine, quoteLog, type LogEntry } from '../../../servers/server-log/index.js';
import type { Facts } from '../facts.js';
import { isResponding } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

const MAX_LAST_LINES = 3;
/** Earlier lines are quoted only while they fit into this length. */
const MAX_QUOTE_LENGTH = 300;
/** A busy engine records the start of a container only after its first lines. */
const START_RECORD_DELAY_MS = 500;

/** Returns whether a server is in a crash loop. Its container runs for a moment between two crashes. */
export function keepsCrashing(server: ServerFacts, facts: Facts): boolean {
  const { runtime, log } = server;
  if (!runtime || isResponding(server) || runtime.state === 'paused') return false;
  if (!runtime.container) return describeCrashLoop(runtime, facts.nowMs) !== undefined;
  const { isRestarting, startedAtMs = NaN } = runtime.container;
  if (runtime.state === 'stopped') return isRestarting;
  // The log has the clock of the engine.
  const uptimeMs = (log?.nowMs ?? facts.nowMs) - startedAtMs;
  return isInCrashLoop({ restarts: runtime.restarts, isRestarting, uptimeMs }, CRASH_LOOP_RULES.diagnose);
}

/** Adds to the description of an exit what the container has logged just before it. */
export function withLastLines(exit: string, server: ServerFacts): string {
  const run = selectEndedRun(server);
  const lines = run.flatMap(({ message, exceptions }) => [message, ...exceptions.slice(-1)]);
  const distinct = new Set(lines.filter(isInformativeLine).toReversed());
  const quotes: string[] = [];
  for (const line of [...distinct].slice(0, MAX_LAST_LINES)) {
    const quote = `"${quoteLog(line, run[0]?.secrets)}"`;
    if (quotes.length > 0 && quotes.join('').length + quote.length > MAX_QUOTE_LENGTH) break;
    quotes.unshift(quote);
  }
  return quotes.length === 0 ? exit : `${exit}, and its log ends with ${quotes.join(', ')}`;
}

/** The lines of an earlier run, or of one that has just started, say nothing about the exit. */
function selectEndedRun({ log, runtime }: ServerFacts): LogEntry[] {
  const startedAtMs = (runtime?.container ?? runtime?.pod)?.startedAtMs ?? NaN;
  const isOtherRun = ({ timeMs }: LogEntry): boolean =>
    runtime?.state === 'running' ? timeMs >= startedAtMs : timeMs < startedAtMs - START_RECORD_DELAY_MS;
  return log?.entries.filter((entry) => !isOtherRun(entry)) ?? [];
}
