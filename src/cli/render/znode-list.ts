/** Formats lists of znodes. This is a separate file because the table library takes time to load. */
import type { Stat } from '../../zookeeper/index.js';
import type { ListedNode, UsageEntry } from '../../znodes/index.js';
import type { Style } from '../terminal/style.js';
import type { ListView } from './list.js';
import { formatKind } from './znode.js';

const valueOf = (stat: Stat | null, format: (stat: Stat) => string): string => (stat ? format(stat) : '-');

export const nodeList = (style: Style): ListView<ListedNode> => ({
  name: ({ name }) => name,
  columns: [
    {
      title: 'KIND',
      cell: ({ stat }) =>
        valueOf(stat, (known) => (known.kind === 'persistent' ? formatKind(known) : style.strong(formatKind(known)))),
    },
    { title: 'SIZE', cell: ({ stat }) => valueOf(stat, ({ dataLength }) => String(dataLength)) },
    { title: 'CHILDREN', dropOrder: 4, cell: ({ stat }) => valueOf(stat, ({ numChildren }) => String(numChildren)) },
    { title: 'VERSION', dropOrder: 2, cell: ({ stat }) => valueOf(stat, ({ version }) => String(version)) },
    { title: 'MODIFIED', dropOrder: 3, cell: ({ stat }) => valueOf(stat, ({ mtime }) => mtime) },
    { title: 'CREATED', wide: true, cell: ({ stat }) => valueOf(stat, ({ ctime }) => ctime) },
    { title: 'CZXID', wide: true, cell: ({ stat }) => valueOf(stat, ({ czxid }) => czxid) },
    { title: 'MZXID', wide: true, cell: ({ stat }) => valueOf(stat, ({ mzxid }) => mzxid) },
    { title: 'OWNER', dropOrder: 1, cell: ({ stat }) => stat?.ephemeralOwner ?? '-' },
    { title: 'NAME', cell: ({ name }) => name },
  ],
});

export const usageList: ListView<UsageEntry> = {
  name: ({ path }) => path,
  columns: [
    { title: 'BYTES', cell: ({ bytes }) => (bytes < 0 ? '-' : String(bytes)) },
    { title: 'NODES', cell: ({ nodes }) => String(nodes) },
    { title: 'EPHEMERAL', dropOrder: 1, cell: ({ ephemerals }) => (ephemerals < 0 ? '-' : String(ephemerals)) },
    { title: 'PATH', cell: ({ path }) => path },
  ],
};
