/** Formats the data that `cluster unpack` has prepared. Pure. */
import type { DataSummary } from '../../../operations/backup/index.js';
import { formatCount } from '../../../runtime/text/plural.js';
import { cmd } from '../../../runtime/text/suggestion.js';

export function renderDataSummary(summary: DataSummary): string[] {
  const { source, logsFrom, zxid, lastChangeAt, epoch, closedSessions, copies, losses, omitted } = summary;
  // Servers that have lost their volumes do not show what was written after a backup.
  const isFromCopy = copies.some(({ folder }) => folder === source);
  const allLosses = isFromCopy ? losses : ['any writes after that point', ...losses];
  const dropped = omitted.filter(({ kind }) => kind === 'dropped');
  return [
    ...copies.map(({ folder, content }) => `${folder}: ${content}`),
    `source: ${source}${logsFrom === null ? '' : `, with the logs of ${logsFrom}`}`,
    `data: as of ${lastChangeAt === null ? zxid : `${lastChangeAt} (${zxid})`}`,
    ...(allLosses.length > 0 ? [] : [`loss: none of the ${dropped.length > 0 ? 'other ' : ''}writes in these copies`]),
    ...allLosses.flatMap((loss) => [
      `loss: ${loss}`,
      ...renderNextSteps(omitted.find(({ message }) => message === loss)),
    ]),
    ...dropped.flatMap((writes) => [`dropped: ${writes.message}`, ...renderNextSteps(writes)]),
    `epoch: ${epoch}, which ends ${formatCount(closedSessions, 'session')}`,
  ];
}

const renderNextSteps = (writes: DataSummary['omitted'][number] | undefined): string[] => [
  ...(writes?.listCommand ? [`to list them: ${writes.listCommand}`] : []),
  ...(writes?.choice ? [`to continue from them instead: ${String(cmd`--choose ${writes.choice}`)}`] : []),
];
