/** Formats the status of a compose project for people. */
import type { StatusResult } from '../../../cluster/index.js';
import type { ProjectDifference } from '../../../services/compose/status/index.js';
import type { ServicesStatus } from '../../../services/status/index.js';
import type { TableLayout } from '../../terminal/table.js';
import { renderStatus } from '../cluster/cluster.js';
import { renderServicesStatus } from '../services/status.js';

export interface ProjectStatusDocument extends ServicesStatus<string> {
  readonly project: string;
  /** Whether ZooKeeper and the services are healthy, and nothing differs from the file. */
  readonly healthy: boolean;
  /** The document of `cluster status`. Null if there is no server to check. */
  readonly zookeeper: StatusResult<string> | null;
  readonly differences: readonly ProjectDifference[];
}

function summarize({ healthy, differences }: ProjectStatusDocument): string {
  if (differences.length > 0) return 'differs from its file:';
  return healthy ? 'matches its file' : 'is not healthy';
}

export function renderProjectStatus(status: ProjectStatusDocument, layout: TableLayout): string[] {
  const { project, zookeeper, differences } = status;
  const members = zookeeper ? [...renderStatus(zookeeper, layout), ''] : [];
  const comparison = `Project "${project}" ${summarize(status)}`;
  const lines = differences.map(({ message }) => `${layout.style.bad('✗')} ${message}`);
  return [...members, ...renderServicesStatus(status, layout), '', comparison, ...lines];
}
