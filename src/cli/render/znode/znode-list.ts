/** Formats lists of znodes. This is a separate file because the table library takes time to load. */
import { GIB, KIB, MIB } from '../../../runtime/bytes.js';
import type { Stat } from '../../../zookeeper/index.js';
import type { ListedNode, UsageEntry } from '../../../znodes/index.js';
import type { Style } from '../../terminal/style.js';
import type { Column, ListView } from '../common/list.js';
import { formatKind, formatStatTime } from './znode.js';

const valueOf = (stat: Stat | null, format: (stat: Stat) => string): string => (stat ? format(stat) : '-');

const UNITS = { G: GIB, M: MIB, K: KIB };

/** Formats a size as `du -h` does, so that `sort -h` can read it. */
function formatWithUnit(bytes: number): string {
  const [unit, factor] = Object.entries(UNITS).find(([, size]) => bytes >= size) ?? [];
  if (factor === undefined) return String(bytes);
  const tenths = Math.ceil((bytes * 10) / factor);
  return `${tenths < 100 ? (tenths / 10).toFixed(1) : Math.ceil(bytes / factor)}${unit}`;
}

interface SizeStyle {
  readonly hasUnits?: boolean;
}

const sizeOf = (bytes: number, { hasUnits }: SizeStyle): string => (hasUnits ? formatWithUnit(bytes) : String(bytes));

export interface NodeRow extends ListedNode {
  /** The name as it is shown. */
  readonly label: string;
  /** The data in one line. */
  readonly summary?: string;
}

export function nodeList(
  { isLong, withData, hasUnits }: SizeStyle & { readonly isLong: boolean; readonly withData: boolean },
  style: Style,
): ListView<NodeRow> {
  const columns = isLong ? statColumns(style, { hasUnits }) : [];
  columns.push({ title: 'NAME', cell: ({ label }) => label });
  if (withData) columns.push({ title: 'DATA', isNote: true, cell: ({ summary }) => summary ?? '' });
  return { name: ({ name }) => name, columns };
}

const timeColumn = (title: string, field: 'ctime' | 'mtime'): Column<NodeRow> => ({
  title,
  cell: ({ stat }) => valueOf(stat, (known) => known[field]),
  terminalCell: ({ stat }) => valueOf(stat, (known) => formatStatTime(known[field])),
});

function statColumns(style: Style, sizes: SizeStyle): Column<NodeRow>[] {
  return [
    {
      title: 'KIND',
      cell: ({ stat }) =>
        valueOf(stat, (known) => (known.kind === 'persistent' ? formatKind(known) : style.strong(formatKind(known)))),
    },
    { title: 'SIZE', cell: ({ stat }) => valueOf(stat, ({ dataLength }) => sizeOf(dataLength, sizes)) },
    { title: 'CHILDREN', dropOrder: 4, cell: ({ stat }) => valueOf(stat, ({ numChildren }) => String(numChildren)) },
    { title: 'VERSION', dropOrder: 2, cell: ({ stat }) => valueOf(stat, ({ version }) => String(version)) },
    { ...timeColumn('MODIFIED', 'mtime'), dropOrder: 3 },
    { ...timeColumn('CREATED', 'ctime'), wide: true },
    { title: 'CZXID', wide: true, cell: ({ stat }) => valueOf(stat, ({ czxid }) => czxid) },
    { title: 'MZXID', wide: true, cell: ({ stat }) => valueOf(stat, ({ mzxid }) => mzxid) },
    { title: 'OWNER', dropOrder: 1, cell: ({ stat }) => stat?.ephemeralOwner ?? '-' },
  ];
}

export const usageList = (sizes: SizeStyle): ListView<UsageEntry> => ({
  name: ({ path }) => path,
  columns: [
    { title: 'BYTES', cell: ({ bytes }) => (bytes < 0 ? '-' : sizeOf(bytes, sizes)) },
    { title: 'NODES', cell: ({ nodes }) => String(nodes) },
    { title: 'EPHEMERAL', dropOrder: 1, cell: ({ ephemerals }) => (ephemerals < 0 ? '-' : String(ephemerals)) },
    { title: 'PATH', cell: ({ path }) => path },
  ],
});
