/** Explains the findings that only quote an exception, if the catalog knows that exception. Pure. */
import type { LogAnalysis, LogFinding } from '../analyze.js';
import { quoteLog } from '../quote.js';
import { classify } from './classify.js';

export const refineFindings = (analysis: LogAnalysis): LogAnalysis => ({
  ...analysis,
  findings: analysis.findings.map(refine),
});

function refine(finding: LogFinding): LogFinding {
  const { kind, entry } = finding;
  if (kind !== 'exception' && kind !== 'invalid-config') return finding;
  const known = classify(entry);
  const root = entry.exceptions.at(-1);
  if (known?.fix === undefined || root === undefined) return finding;
  const quote = quoteLog(root.replace(/^(?:\w+[.$])+/, ''), entry.secrets);
  const note = /\w[ \t]+$/.test(root) ? ', which ends with a space' : '';
  const cause = `${known.explanation} ("${quote}"${note})`;
  if (kind === 'exception') return { ...finding, kind: 'other', cause, fix: { general: known.fix } };
  if (known.family === kind && note === '') return { ...finding, fix: { ...finding.fix, general: known.fix } };
  return { ...finding, cause: `its configuration is not valid: ${cause}`, fix: { general: known.fix } };
}
