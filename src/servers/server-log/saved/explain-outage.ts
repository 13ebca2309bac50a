/** Finds the cause of an outage in the lines around it. Pure. */
import { analyzeLog, type LogAnalysis } from '../analyze.js';
import { splitEntries, type LogEntry } from '../entries.js';
import { showsElection, showsExit, splitRuns, type ServerState } from '../server-state.js';
import type { LoggedOutage } from './outage-tracker.js';

/** Analyzes the log as if it ended during the outage, because a recovery makes the analysis drop its findings. */
export function analyzeOutage(outage: LoggedOutage): LogAnalysis {
  const lines = [...outage.lines, ...outage.aftermath];
  const entries = splitEntries(lines);
  const during = entries.filter(
    ({ lineIndex, timeMs }) => lineIndex < outage.lines.length && !(timeMs < outage.startMs),
  );
  const analyzeUpTo = (last: LogEntry | undefined, state: ServerState): LogAnalysis => {
    const next = last && entries[entries.indexOf(last) + 1];
    return { ...analyzeLog(lines.slice(0, next?.lineIndex), { state }), entries };
  };
  // The first crash is the cause. Later ones may come from the files that it has left.
  const firstCrash = splitRuns(during).find((run) => run.some(showsExit));
  if (firstCrash) return analyzeUpTo(firstCrash.findLast(showsExit), 'stopped');
  const lastFailure = during.findLast(({ exceptions }) => exceptions.length > 0);
  return analyzeUpTo(lastFailure ?? during.findLast(showsElection), 'not-serving');
}
