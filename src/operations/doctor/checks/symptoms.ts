/** Replaces the advice for a symptom with that for its cause. Pure. */
import type { LogGroup } from '../../../servers/server-log/catalog/index.js';
import type { EnsembleHistory } from '../../../servers/server-log/elections/index.js';
import type { LogAnalysis, LogFinding } from '../../../servers/server-log/index.js';

const TIMEOUT_KINDS: readonly LogFinding['kind'][] = ['sync-timeout', 'init-timeout'];

/** Adds to each timeout between members the cause that any member's log shows. Raising a limit would only hide it. */
export function explainTimeouts(analysis: LogAnalysis, history: EnsembleHistory): LogAnalysis {
  const findings = analysis.findings.flatMap((finding) => {
    const reason = TIMEOUT_KINDS.includes(finding.kind) ? history.explainTimeout(finding.entry.timeMs) : undefined;
    // A restart explains a single timeout, but not a lasting outage.
    if (!reason || (finding.explainsOutage && reason.fix === undefined)) return finding;
    if (reason.fix === undefined) return [];
    const fix = { general: reason.fix };
    return { ...finding, cause: `${finding.cause}, when ${reason.cause}`, fix };
  });
  return { ...analysis, findings };
}

/** Marks the timeouts during the restart of a peer as harmless. A pod's address can vanish before its sockets close. */
export const excuseRestarts = (groups: readonly LogGroup[], history: EnsembleHistory): LogGroup[] =>
  groups.map((group) => {
    if (group.nature !== 'symptom' || !group.exception?.includes('Read timed out')) return group;
    const isPlanned = [group.firstMs, group.lastMs].every(
      (timeMs) => history.explainTimeout(timeMs)?.kind === 'restart',
    );
    return isPlanned ? { ...group, nature: 'harmless', hasFinding: false } : group;
  });
