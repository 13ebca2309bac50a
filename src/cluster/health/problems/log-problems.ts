/** Turns what the table of log patterns finds into the problem of a member of zkd's own ensemble. Pure. */
import { analyzeLog, type LogFinding } from '../log/analyze.js';
import type { Problem } from './problem.js';

function findFatal(lines: readonly string[]): LogFinding | undefined {
  const { findings } = analyzeLog(
    lines.map((line) => ({ line })),
    { state: 'stopped' },
  );
  return findings.find(({ explainsOutage }) => explainsOutage);
}

/** Returns the known cause, if these lines have one, for which a server does not serve. */
export function findLogProblem(lines: readonly string[]): Problem | undefined {
  const finding = findFatal(lines);
  if (!finding || finding.kind === 'exception') return undefined;
  return { cause: finding.cause, remedy: finding.remedy ?? { action: 'logs' } };
}

/** Returns the known cause or else the last exception, as the end of a sentence. It is empty if there is neither. */
export function describeLoggedReason(lines: readonly string[]): string {
  const finding = findFatal(lines);
  return finding ? `: ${finding.cause}` : '';
}
