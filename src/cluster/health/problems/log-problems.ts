/** Turns the findings of the log patterns into the problem of a member that zkd manages. Pure. */
import { analyzeLog, type LogFinding } from '../log/analyze.js';
import type { Problem } from './problem.js';

function findFatal(lines: readonly string[]): LogFinding | undefined {
  const { findings } = analyzeLog(
    lines.map((line) => ({ line })),
    { state: 'stopped' },
  );
  return findings.find(({ explainsOutage }) => explainsOutage);
}

/** Returns the known problem that keeps a server from serving, if these lines show one. */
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
