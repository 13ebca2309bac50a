/** Formats the results of `cluster df` and `cluster purge`. */
import type {
  FileTotal,
  MemberUsage,
  PurgeResult,
  ServerPurge,
  ServerPurgeResult,
} from '../../../operations/disk/index.js';
import { formatCount } from '../../../runtime/text/plural.js';
import { formatSize } from '../../../runtime/text/quantities.js';
import type { ListView } from '../common/list.js';

const UNKNOWN = 'unknown';

const formatTotal = (total: FileTotal | null): string =>
  total ? `${formatSize(total.usedBytes)} (${formatCount(total.count, 'file')})` : UNKNOWN;

const formatKnownSize = (bytes: number | null | undefined): string =>
  typeof bytes === 'number' ? formatSize(bytes) : UNKNOWN;

/** Returns the disk that fills up first, because snapshots and logs may be on different disks. */
const findFullestDisk = ({ disks }: MemberUsage) => disks?.toSorted((a, b) => a.freeBytes - b.freeBytes)[0];

function formatDiskUse(member: MemberUsage): string {
  const disk = findFullestDisk(member);
  return disk ? `${Math.round((100 * disk.usedBytes) / (disk.usedBytes + disk.freeBytes))} %` : UNKNOWN;
}

export const usageList = ({ hasAddresses }: { readonly hasAddresses: boolean }): ListView<MemberUsage> => ({
  name: ({ id, address }) => address ?? String(id),
  columns: [
    { title: 'ID', cell: ({ id }) => String(id ?? UNKNOWN) },
    { title: 'SNAPSHOTS', cell: ({ snapshots }) => formatTotal(snapshots) },
    { title: 'LOGS', cell: ({ logs }) => formatTotal(logs) },
    { title: 'LOG LENGTH', wide: true, cell: ({ logs }) => formatKnownSize(logs?.sizeBytes) },
    { title: 'RECLAIMABLE', dropOrder: 2, cell: ({ reclaimableBytes }) => formatKnownSize(reclaimableBytes) },
    { title: 'FREE', cell: (member) => formatKnownSize(findFullestDisk(member)?.freeBytes) },
    { title: 'DISK USE', dropOrder: 1, cell: formatDiskUse },
    ...(hasAddresses ? [{ title: 'ADDRESS', cell: ({ address }: MemberUsage) => address ?? UNKNOWN }] : []),
  ],
});

export function renderPurge({ cluster, changed, dryRun, members, reclaimedBytes }: PurgeResult): string {
  if (!changed) return `${cluster}: nothing to purge`;
  const files = formatCount(members.flatMap(({ removed }) => removed).length, 'file');
  return `${cluster}: ${dryRun ? 'would remove' : 'removed'} ${files} (${formatSize(reclaimedBytes)})`;
}

/** Returns the commands for each server, each on a line of its own, so that it can be pasted. */
export function renderServerPurge({ changed, servers }: ServerPurgeResult<string>): string[] {
  const isComplete = servers.every(({ error }) => error === null);
  const sections = servers.filter(({ commands }) => commands.length > 0).flatMap(renderCommands);
  return isComplete && !changed ? ['Nothing to purge', ...sections] : sections;
}

function renderCommands({ address, commands, runsOnHost, error }: ServerPurge<string>): string[] {
  const subject = runsOnHost ? `On the host of ${address}, as ZooKeeper's user` : `For ${address}`;
  const heading = error === null ? `${subject}, run:` : `To let zkd read the files of ${address}, run:`;
  return ['', heading, ...commands.map((command) => `  ${command}`)];
}
