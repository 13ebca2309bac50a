/** Formats load balancers for people. */
import {
  expiryWarning,
  type BalancerSummary,
  type HealthCheck,
  type SyncOutcome,
} from '../../../services/balancer/index.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import type { Style } from '../../terminal/style.js';
import { imageColumn } from '../common/image-column.js';
import type { ListView } from '../common/list.js';

const serversOf = ({ up, total }: BalancerSummary): string => (up === null || total === null ? '-' : `${up}/${total}`);

function colouredServers(balancer: BalancerSummary, style: Style): string {
  const { up, total } = balancer;
  const text = serversOf(balancer);
  if (up === null || total === null) return text;
  if (up === 0) return style.bad(text);
  return up < total ? style.warning(text) : text;
}

/** Returns the problems and warnings of a balancer, for the NOTE column. */
function noteOf({ problem, up, total, held, certificate }: BalancerSummary, style: Style): string {
  if (problem !== null) return style.bad(problem);
  const notes: string[] = [];
  if (total === 0) notes.push(style.warning('no server is registered'));
  else if (up === 0) notes.push(style.bad('no server passes its health check'));
  const expiry = certificate && expiryWarning(certificate);
  if (expiry) notes.push(style.warning(expiry));
  if (held > 0) notes.push(style.warning(`${held} held, no longer registered`));
  return notes.join(', ');
}

export const balancerList = (style: Style): ListView<BalancerSummary> => ({
  name: ({ name }) => name,
  columns: [
    { title: 'NAME', cell: ({ name }) => name },
    { title: 'SERVICE', dropOrder: 4, cell: ({ service }) => service },
    { title: 'PUBLISHED', cell: ({ publish }) => publish ?? '-' },
    { title: 'MODE', dropOrder: 2, cell: ({ mode }) => mode },
    { title: 'SERVERS UP', cell: (balancer) => colouredServers(balancer, style) },

    { title: 'STATE', dropOrder: 5, cell: ({ state }) => state },
    { title: 'REGISTRY', dropOrder: 1, cell: ({ registry }) => registry ?? '-' },
    { title: 'ROOT', wide: true, cell: ({ root }) => root },
    { title: 'NETWORK', wide: true, cell: ({ network }) => network },
    { ...imageColumn(({ image }) => image), wide: true },
    { title: 'CHECK', wide: true, cell: ({ checkPath }) => checkPath ?? 'connection' },
    { title: 'CERTIFICATE', wide: true, cell: ({ certificate }) => certificate?.names.join(' ') ?? '-' },
    { title: 'HOLD', wide: true, cell: ({ holdMs }) => formatDurationMs(holdMs) },
    { title: 'SLOTS', wide: true, cell: ({ slots }) => String(slots) },
    { title: 'ADDRESSES', wide: true, cell: ({ servers }) => servers.map(({ server }) => server).join(' ') || '-' },
    { title: 'CONNS', dropOrder: 3, cell: ({ connections }) => String(connections ?? '-') },
    { title: 'NOTE', isNote: true, cell: (balancer) => noteOf(balancer, style) },
  ],
});

/** Formats the changes as one line, such as `zkd-lb-web: added 10.0.0.2:80 (by reloading)`. */
export function renderSynced(name: string, synced: SyncOutcome, style: Style, isDryRun = false): string {
  const { added, removed, reweighted, held, how } = synced;
  const list = (verb: string, servers: readonly string[]): string[] =>
    servers.length > 0 ? [`${verb} ${servers.join(', ')}`] : [];
  const parts = [
    ...list(isDryRun ? 'would add' : 'added', added),
    ...list(isDryRun ? 'would remove' : 'removed', removed),
    ...list(isDryRun ? 'would change the weight of' : 'weighted', reweighted),
    ...list(isDryRun ? 'would hold' : 'held', held),
  ];
  if (parts.length === 0 && how !== 'unchanged') parts.push(isDryRun ? 'would change' : 'changed');
  const changes = parts.length > 0 ? parts.join('; ') : 'nothing to do';
  return `${style.strong(name)}: ${changes}${how === 'reload' ? ' (by reloading)' : ''}`;
}

/** The past tense of the verbs that start the lines of a plan. */
const PAST_TENSE: Readonly<Record<string, string>> = {
  add: 'added',
  change: 'changed',
  connect: 'connected',
  create: 'created',
  pull: 'pulled',
  reload: 'reloaded',
  remove: 'removed',
  rename: 'renamed',
  replace: 'replaced',
  save: 'saved',
  start: 'started',
};

/** Formats a plan that has been applied as one line, such as `reloaded HAProxy, added server 10.0.0.2:80`. */
export const renderApplied = (plan: readonly string[]): string =>
  plan.map((line) => line.replace(/^\w+/, (verb) => PAST_TENSE[verb] ?? verb)).join(', ');

const MAX_LISTED_CHECKS = 20;

/** Formats the warning that no server is healthy, with the result of each health check on its own line. */
export function renderFailedChecks(checks: readonly HealthCheck[]): string {
  const lines = checks.slice(0, MAX_LISTED_CHECKS).map(({ server, reason, code }) => {
    const status = code === null ? '' : ` (status ${code})`;
    return `  ${server}: ${reason}${status}`;
  });
  const overflow = checks.length > lines.length ? [`  and ${checks.length - lines.length} more`] : [];
  return ['No server passes its health check, so requests will fail', ...lines, ...overflow].join('\n');
}
