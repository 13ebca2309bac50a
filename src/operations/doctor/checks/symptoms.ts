/** Replaces the advice for a symptom with that for its cause. Pure. */
import type { EnsembleHistory } from '../../../servers/server-log/elections/index.js';
import type { LogAnalysis, LogFinding } from '../../../servers/server-log/index.js';

const TIMEOUT_KINDS: readonly LogFinding['kind'][] = ['sync-timeout', 'init-timeout'];

/** Adds to each timeout between members the cause that any member's log shows. Raising a limit would only hide it. */
export function explainTimeouts(analysis: LogAnalysis, history: EnsembleHistory): LogAnalysis {
  const findings = analysis.findings.map((finding) => {
    const reason = TIMEOUT_KINDS.includes(finding.kind) ? history.explainTimeout(finding.entry.timeMs) : undefined;
    // A restart explains a single timeout, but not a lasting outage.
    if (!reason || (finding.explainsOutage && reason.fix === undefined)) return finding;
    const fix = { general: reason.fix ?? 'If that was intended, nothing needs to be changed' };
    return { ...finding, cause: `${finding.cause}, when ${reason.cause}`, fix };
  });
  return { ...analysis, findings };
}
