/** Says when new data begins, and which older data the engine has. That may be intended. Pure. */
import { manualPage } from '../../../runtime/manual.js';
import type { UnusedFolder } from '../../data/index.js';
import { formatTime } from '../checks/age.js';
import { formatSource, MAX_CANDIDATES } from '../checks/missing-data.js';
import type { DataSet, Facts } from '../facts.js';
import { hasEmptyTree } from '../members.js';
import type { Conclusion } from './conclude.js';
import type { CheckFinding } from './ranking.js';

export function addNewData(conclusion: Conclusion, facts: Facts, checks: readonly CheckFinding[]): Conclusion {
  const { newData, servers } = facts;
  if (!newData || checks.some(({ id }) => id === 'earlier-data')) return conclusion;
  const summary = `${conclusion.summary}. Its data begins at ${formatTime(newData.sinceMs)}, and unused volumes have older data`;
  // The check "copies" has previews for an empty tree.
  if (servers.every(hasEmptyTree)) return { ...conclusion, summary };
  const candidates = newData.candidates.slice(0, MAX_CANDIDATES).map(describeCandidate);
  const step = `If older data is missing, do not prune volumes, and see "Missing data" in ${manualPage('doctor.md')}. The candidates may be another project's, and the newest is first: ${candidates.join('; ')}`;
  return { ...conclusion, summary, nextSteps: [...conclusion.nextSteps, step] };
}

function describeCandidate({ snapshots, logs = snapshots }: DataSet<UnusedFolder>): string {
  const volumes = [...new Set([snapshots, logs])].map((folder) => formatSource(folder).at(-1));
  return `${volumes.join(' with ')} (last written at ${formatTime(logs.writtenAtMs)})`;
}
