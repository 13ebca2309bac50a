/** Formats ensembles and members for people. */
import type { ClusterSummary, ListedMember, RescueResult, StatusResult, UpResult } from '../../../cluster/index.js';
import type { Cluster, Member } from '../../../servers/health/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import type { Style } from '../../terminal/style.js';
import type { TableLayout } from '../../terminal/table.js';
import { imageColumn } from '../common/image-column.js';
import { renderTable, type Column, type ListView } from '../common/list.js';
import { formatAgeSince } from '../services/registration.js';
import { DEFAULT_SETTINGS, formatSetting, SETTING_KEYS, SETTINGS, type Settings } from '../../../cluster/index.js';

const orDash = (value: string | number | null): string => (value === null ? '-' : String(value));

const SECURITY_SUFFIXES = { plain: '', converting: ', not secure yet', secure: ', secure' };

function colourClusterState(state: ClusterSummary['state'], style: Style): string {
  if (state === 'running') return style.good(state);
  return state === 'partial' ? style.warning(state) : state;
}

const VOLUMES_NOTE: Column<ClusterSummary> = {
  title: 'NOTE',
  isNote: true,
  cell: ({ state }) => (state === 'down' ? 'only its volumes are left' : ''),
};

export const clusterList = (
  style: Style,
  clusters: readonly ClusterSummary[],
  now: Date,
): ListView<ClusterSummary> => ({
  name: ({ name }) => name,
  columns: [
    { title: 'NAME', cell: ({ name }) => name },
    { title: 'STATE', cell: ({ state }) => colourClusterState(state, style) },
    { title: 'SIZE', dropOrder: 3, cell: ({ size }) => String(size) },
    { title: 'RUNNING', dropOrder: 2, cell: ({ running }) => String(running) },
    { ...imageColumn(({ image }) => image), dropOrder: 1 },
    { title: 'CONNECT', dropOrder: 5, cell: ({ connect }) => connect },
    { title: 'AGE', dropOrder: 4, cell: ({ createdAt }) => formatAgeSince(createdAt, now) },
    ...(clusters.some(({ state }) => state === 'down') ? [VOLUMES_NOTE] : []),
  ],
});

/** Returns a member's internal host name: the name of its host on a swarm, otherwise the name of its container. */
const hostOf = ({ internalAddress }: Member): string => internalAddress.replace(/:\d+$/, '');

const ADMIN_COLUMN: Column<Member> = { title: 'ADMIN', dropOrder: 3, cell: ({ adminUrl }) => orDash(adminUrl) };

export const memberList = (style: Style, members: readonly Member[], now: Date): ListView<ListedMember> => ({
  name: ({ container }) => container,
  columns: [
    { title: 'ID', cell: ({ id }) => String(id) },
    { title: 'CONTAINER', cell: ({ container }) => container },
    ...(members.some((member) => hostOf(member) !== member.container)
      ? [{ title: 'HOST', dropOrder: 3, cell: hostOf }]
      : []),
    { title: 'ROLE', dropOrder: 1, cell: ({ role }) => role },
    { title: 'STATE', cell: ({ state }) => (state === 'running' ? style.good(state) : style.bad(state)) },
    { title: 'RESTARTS', dropOrder: 2, cell: ({ restarts }) => String(restarts) },
    { title: 'ADDRESS', dropOrder: 4, cell: ({ address }) => address },
    ...(members.some(({ adminUrl }) => adminUrl) ? [ADMIN_COLUMN] : []),
    { title: 'INTERNAL', cell: ({ internalAddress }) => internalAddress, wide: true },
    { title: 'CONTAINER ID', cell: ({ containerId }) => containerId?.slice(0, 12) ?? '-', wide: true },
    { title: 'UPTIME', dropOrder: 5, cell: ({ startedAt }) => formatAgeSince(startedAt, now) },
  ],
});

function formatLatency({ latencyMs }: Member): string {
  return latencyMs ? `${latencyMs.min}/${Number(latencyMs.avg.toFixed(1))}/${latencyMs.max} ms` : '-';
}

const statusColumns = (style: Style): Column<Member>[] => [
  { title: 'ID', cell: ({ id, isBalancer }) => (isBalancer ? '-' : String(id)) },
  { title: 'ROLE', dropOrder: 1, cell: ({ role, isBalancer }) => (isBalancer ? 'balancer' : role) },
  { title: 'STATE', cell: ({ state }) => (state === 'running' ? style.good(state) : style.bad(state)) },
  { title: 'MODE', cell: ({ mode }) => (mode === 'leader' ? style.strong(mode) : orDash(mode)) },
  { title: 'VERSION', dropOrder: 3, cell: ({ version }) => orDash(version) },
  { title: 'ZXID', dropOrder: 5, cell: ({ zxid }) => orDash(zxid) },
  { title: 'LAG', dropOrder: 6, cell: ({ lag }) => orDash(lag) },
  { title: 'CONNS', dropOrder: 4, cell: ({ connections }) => orDash(connections) },
  { title: 'LATENCY', dropOrder: 2, cell: formatLatency },
  { title: 'ADDRESS', cell: ({ address }) => address },
];

/** Formats the status: a heading, the members as ZooKeeper reports them, and one line for each problem. */
export function renderStatus(status: StatusResult<string>, layout: TableLayout): string[] {
  const { style } = layout;
  const table = renderTable(status.cluster.members, statusColumns(style), layout);
  const problems = renderProblems(status, style);
  return [renderStatusHeading(status, style), '', ...table, ...(problems.length > 0 ? ['', ...problems] : [])];
}

function renderStatusHeading({ cluster, healthy }: StatusResult<string>, style: Style): string {
  const health = healthy ? style.good('healthy') : style.bad('unhealthy');
  const security = SECURITY_SUFFIXES[cluster.security ?? 'plain'];
  const image = cluster.image && `, ${cluster.image}`;
  return `${style.strong(cluster.name)}: ${health}${security}, ${describeLeader(cluster)}${image}`;
}

function describeLeader({ leader, epoch, members }: Cluster): string {
  if (leader !== null) return `leader ${leader}, epoch ${orDash(epoch)}`;
  // A member that did not respond may be the leader.
  const mayHaveLeader = members.some(({ inSync, serves }) => serves === null || inSync);
  return mayHaveLeader ? 'leader unknown' : 'no leader';
}

function renderProblems({ cluster, causes, warnings = [] }: StatusResult<string>, style: Style): string[] {
  const unchecked = cluster.members.filter(({ inSync, error }) => inSync === null && error === null);
  const nameOf = (id: number): string =>
    cluster.members.find((member) => member.id === id && member.isBalancer)?.address ?? `member ${id}`;
  return [
    ...causes.map(({ member, cause }) => `${style.bad('✗')} ${nameOf(member)}: ${cause}`),
    ...unchecked.map(
      ({ id }) => `${style.warning('?')} member ${id} could not be checked: it has reached its connection limit`,
    ),
    ...warnings.map((text) => `${style.warning('!')} ${text}`),
  ];
}

/** Formats the name and the addresses of an ensemble that was started. */
export function renderUp(
  { cluster, changed, outages }: Pick<UpResult, 'changed' | 'outages'> & { readonly cluster: Cluster },
  style: Style,
): string[] {
  const leadership = cluster.leader === null ? '' : `, leader is member ${cluster.leader}`;
  const adminUrls = cluster.members.flatMap(({ adminUrl }) => adminUrl ?? []);
  const state = changed ? 'up' : 'already up to date';
  return [
    `${style.strong(cluster.name)}: ${state}${SECURITY_SUFFIXES[cluster.security ?? 'plain']}${leadership}`,
    `connect: ${cluster.connect}`,
    ...(adminUrls.length > 0 ? [`admin: ${adminUrls.join(' ')}`] : []),
    ...renderOutages(outages),
  ];
}

function rescuePreview(from: number | null, survivors: RescueResult['survivors']): string {
  if (survivors.length === 0) return 'would finish an interrupted change of its members or keys';
  if (from === null) return 'would read the volumes of the members, and continue with the best data';
  return `would continue with the data of member ${from}`;
}

/** Formats the result of a rescue: how the ensemble continues, and which members have data. */
export function renderRescue(
  name: string,
  { cluster, survivors, lost, from }: RescueResult,
  layout: TableLayout,
): string[] {
  const { style } = layout;
  const columns: Column<RescueResult['survivors'][number]>[] = [
    { title: 'MEMBER', cell: ({ member }) => (member === from ? style.strong(String(member)) : String(member)) },
    { title: 'FILES', cell: ({ content }) => content },
  ];
  const lostLines = lost.length === 0 ? [] : [`members that have lost data: ${lost.join(', ')}`];
  const outcome = cluster
    ? renderUp({ cluster, changed: true, outages: [] }, style)
    : [`${style.strong(name)}: ${rescuePreview(from, survivors)}`];
  return [...outcome, ...lostLines, ...(survivors.length > 0 ? renderTable(survivors, columns, layout) : [])];
}

/** Returns one line for each member that was temporarily unavailable. */
export const renderOutages = (outages: UpResult['outages']): string[] =>
  outages.map(({ member, ms }) => `member ${member} was unavailable for ${formatDurationMs(ms)}`);

const MAIN_SETTINGS: readonly (keyof Settings)[] = ['size', 'image', 'heapBytes'];

/** Lists the main settings of a new ensemble, and all others that differ from their defaults. */
export function renderNewSettings(name: string, settings: Settings): string[] {
  const lines = SETTING_KEYS.flatMap((key) => {
    const value = formatSetting(key, settings[key]);
    const isDefault = value === formatSetting(key, DEFAULT_SETTINGS[key]);
    return isDefault && !MAIN_SETTINGS.includes(key) ? [] : [`  ${SETTINGS[key].flag}: ${value}`];
  });
  return [`Ensemble "${name}" would be created with these settings:`, ...lines];
}
