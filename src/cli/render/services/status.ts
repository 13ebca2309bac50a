/** Formats the status of the services for people. */
import { DEFAULT_ROOT } from '../../../services/registry/index.js';
import type {
  AgentStatus,
  BalancerStatus,
  ReplicaStatus,
  ServiceProblem,
  ServicesStatus,
  ServiceStatus,
} from '../../../services/status/index.js';
import type { Style } from '../../terminal/style.js';
import type { TableLayout } from '../../terminal/table.js';
import { shortenImage } from '../common/image-column.js';
import { renderTable, type Column } from '../common/list.js';

type Location = Pick<AgentStatus, 'root' | 'chroot'>;

const OUT_OF_SERVICE = new Set(['stopped', 'paused', 'drained', 'restarting', 'disabled']);

const isDefault = ({ root, chroot }: Location): boolean => root === DEFAULT_ROOT && chroot === null;
export const formatLocation = ({ root, chroot }: Location): string => (chroot === null ? root : `${root} in ${chroot}`);
const formatCell = (items: readonly string[], separator = ', '): string => items.join(separator) || '-';

export function renderServicesStatus(status: ServicesStatus<string>, layout: TableLayout): string[] {
  const { services, agents, problems } = status;
  const { style } = layout;
  const problemLines = problems.map((problem) => renderProblem(problem, style));
  if (services === null) return problemLines;
  if (services.length === 0) return problems.length > 0 ? problemLines : ['No services'];
  const table = renderTable(services, listColumns(services, style), layout);
  const agentLines = (agents ?? []).map((agent) => renderAgent(agent, style));
  const notes = services.flatMap((service) => renderOutOfService(service, style));
  const findings = [...problemLines, ...new Set(notes)];
  return [...table, ...agentLines, ...(findings.length > 0 ? ['', ...findings] : [])];
}

function listColumns(services: readonly ServiceStatus[], style: Style): Column<ServiceStatus>[] {
  return [
    { title: 'SERVICE', cell: ({ name }) => name },
    ...(services.every(isDefault) ? [] : [{ title: 'ROOT', cell: formatLocation }]),
    { title: 'READY', cell: (service) => renderReady(service, style) },
    { title: 'REGISTERED', cell: ({ registered }) => String(registered) },
    {
      title: 'IMAGE',
      dropOrder: 1,
      cell: ({ images }) => formatCell(images),
      terminalCell: ({ images }) => formatCell(images.map(shortenImage)),
    },
    { title: 'CONFIG', cell: (service) => renderConfig(service, style) },
    { title: 'BALANCER', isNote: true, cell: ({ balancers }) => formatCell(balancers.map(formatBalancer), '; ') },
  ];
}

function renderReady({ ready, replicas }: ServiceStatus, style: Style): string {
  const text = `${ready}/${replicas.length}`;
  if (ready === 0) return style.bad(text);
  return ready < replicas.length ? style.warning(text) : text;
}

function renderConfig({ config }: ServiceStatus, style: Style): string {
  if (config === null) return '-';
  return config === 'current' ? config : style.bad(config);
}

export function formatBalancer({ name, state, publish, up, total }: BalancerStatus): string {
  const address = publish ?? name;
  if (state !== 'running') return `${address}, ${state}`;
  return up === null || total === null ? `${address}, unknown` : `${address}, ${up} of ${total} up`;
}

export function renderAgent(agent: AgentStatus, style: Style): string {
  const label = isDefault(agent) ? 'agent' : `agent for ${formatLocation(agent)}`;
  if (agent.state === 'running') return `${label}: running`;
  if (!agent.needed) return `${label}: not needed`;
  return `${label}: ${style.bad(agent.state === 'absent' ? 'not running' : 'unknown')}`;
}

function renderProblem({ kind, message, fix }: ServiceProblem<string>, style: Style): string {
  const mark = kind === 'unknown' ? style.warning('?') : style.bad('✗');
  if (fix === null) return `${mark} ${message}`;
  const isCommand = /^(zkd|docker) /.test(fix);
  return `${mark} ${message}. ${isCommand ? `Run: ${fix}` : fix}`;
}

/** Names the replicas that are out of service on purpose, which is no problem by itself. */
function renderOutOfService({ replicas }: ServiceStatus, style: Style): string[] {
  const idle = replicas.filter(({ condition }) => OUT_OF_SERVICE.has(condition));
  const byCondition = Map.groupBy(idle, formatCondition);
  return Array.from(byCondition, ([condition, group]) => {
    const names = group.map(({ name }) => name).join(', ');
    return `${style.warning('!')} ${names}: ${condition}`;
  });
}

function formatCondition({ condition, exitCode }: ReplicaStatus): string {
  return exitCode === null || exitCode === 0 ? condition : `${condition} (exit code ${exitCode})`;
}
