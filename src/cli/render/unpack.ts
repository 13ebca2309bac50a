/** Formats the data that `cluster unpack` has prepared. Pure. */
import type { DataSummary } from '../../operations/backup/index.js';
import { formatCount } from '../../runtime/text/plural.js';

export function renderDataSummary(summary: DataSummary): string[] {
  const { source, logsFrom, zxid, lastChangeAt, epoch, closedSessions, copies, losses } = summary;
  // Servers that have lost their volumes do not show what was written after a backup.
  const isFromCopy = copies.some(({ folder }) => folder === source);
  const allLosses = isFromCopy ? losses : ['any writes after that point', ...losses];
  return [
    ...copies.map(({ folder, content }) => `${folder}: ${content}`),
    `source: ${source}${logsFrom === null ? '' : `, with the logs of ${logsFrom}`}`,
    `data: as of ${lastChangeAt === null ? zxid : `${lastChangeAt} (${zxid})`}`,
    ...(allLosses.length > 0 ? allLosses : ['none of the writes in these copies']).map((loss) => `loss: ${loss}`),
    `epoch: ${epoch}, which ends ${formatCount(closedSessions, 'session')}`,
  ];
}
