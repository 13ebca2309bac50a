/** Formats the data that `cluster unpack` has prepared. Pure. */
import type { DataSummary } from '../../operations/backup/index.js';
import { formatCount } from '../../runtime/text/plural.js';

export function renderDataSummary(summary: DataSummary): string[] {
  const { source, logsFrom, zxid, lastChangeAt, epoch, closedSessions, copies, losses } = summary;
  const withoutLosses = copies.length > 0 ? 'none of the writes in these copies' : 'any writes after that point';
  return [
    ...copies.map(({ folder, content }) => `${folder}: ${content}`),
    `source: ${source}${logsFrom === null ? '' : `, with the logs of ${logsFrom}`}`,
    `data: as of ${lastChangeAt === null ? zxid : `${lastChangeAt} (${zxid})`}`,
    ...(losses.length > 0 ? losses : [withoutLosses]).map((loss) => `loss: ${loss}`),
    `epoch: ${epoch}, which ends ${formatCount(closedSessions, 'session')}`,
  ];
}
