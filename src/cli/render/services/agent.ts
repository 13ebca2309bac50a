/** Formats the events of an agent, one line each. */
import type { AgentLogEntry, RegisterOnceResult } from '../../../services/registry/index.js';
import type { DetachResult } from '../../../services/registry/detached/index.js';
import { formatServer } from '../../../zookeeper/index.js';
import type { Style } from '../../terminal/style.js';

const COLOURS: Partial<Record<AgentLogEntry['event'], 'good' | 'warning' | 'bad'>> = {
  registered: 'good',
  changed: 'warning',
  deregistered: 'bad',
};

export function renderAgentEntry({ event, level, message }: AgentLogEntry, time: string, style: Style): string {
  const colour = COLOURS[event] ?? (level === 'warning' ? 'warning' : undefined);
  const label = event.padEnd('deregistered'.length);
  return `${style.faint(time)} ${colour ? style[colour](label) : label} ${message}`;
}

export function renderDetached({ changed, status, pid }: DetachResult): string {
  const summary = changed ? `Started the agent as process ${pid}` : `The agent is already running as process ${pid}`;
  return status === 'standing-by' ? `${summary}; it stands by for another agent` : summary;
}

const DRY_RUN_LABELS = { registered: 'would register', changed: 'would change', deregistered: 'would deregister' };

export function renderRecordChanges(changes: RegisterOnceResult['changes'], style: Style, isDryRun: boolean): string[] {
  return changes.map(({ type, service, id, container, address, port }) => {
    const label = isDryRun
      ? DRY_RUN_LABELS[type].padEnd('would deregister'.length)
      : type.padEnd('deregistered'.length);
    const hasLocation = type !== 'deregistered' && address !== null && port !== null;
    const location = hasLocation ? ` at ${formatServer({ host: address, port })}` : '';
    return `${style[COLOURS[type] ?? 'good'](label)} ${service}/${id}: ${container}${location}`;
  });
}
