/** `containers logs`: reads the logs of a service's containers, sorted by time, and optionally follows them. */
import type { ContainerSummary, LogLine } from '../../../engine/index.js';
import { hasCode, messageOf } from '../../../errors.js';
import { readContainerLogs, type ContainerLogsContext, type LogRange } from '../../../servers/log-streams/index.js';

export interface ReplicaLine extends LogLine {
  /** The container's present name. */
  readonly container: string;
}

interface ReplicaLogsRequest extends LogRange {
  readonly containers: readonly ContainerSummary[];
  /** Selects the containers again, while the logs are followed. */
  readonly findAgain: () => Promise<readonly ContainerSummary[]>;
}

interface ReplicaLogsContext extends ContainerLogsContext {
  readonly onUnreadable: (warning: string) => void;
}

/** Yields batches of lines. A log that cannot be read does not end the others. */
export function readReplicaLogs(
  { containers, findAgain, ...range }: ReplicaLogsRequest,
  context: ReplicaLogsContext,
): AsyncGenerator<readonly ReplicaLine[], void, undefined> {
  const { engine, signal } = context;
  /** The names by id. A rollout renames a container after its start. */
  let names = new Map(containers.map(({ id, name }) => [id, name]));
  const unreadable = new Set<string>();
  const reportUnreadable = ({ id, name }: ContainerSummary, cause: string): void => {
    unreadable.add(id);
    context.onUnreadable(`Skipped ${name}: ${cause}`);
  };
  const list = async (): Promise<ContainerSummary[]> => {
    const [selected, all] = await Promise.all([findAgain(), engine.listContainers({})]);
    // A container stays selected after it has lost its record, or ZooKeeper has become unavailable.
    const current = all.filter(({ id }) => names.has(id) || selected.some((container) => container.id === id));
    names = new Map(current.map(({ id, name }) => [id, name]));
    return current;
  };
  const group = {
    containers,
    labels: {},
    list,
    isSelected: () => true,
    isUnreadable: ({ id }: ContainerSummary) => unreadable.has(id),
    toLine: ({ time, stream, line }: LogLine, { id, name }: ContainerSummary): ReplicaLine => ({
      time,
      container: names.get(id) ?? name,
      stream,
      line,
    }),
    onDead: (container: ContainerSummary) => reportUnreadable(container, 'it is dead'),
    onUnreadable(container: ContainerSummary, error: unknown): void {
      if (signal.aborted || hasCode(error, 'engine-unavailable')) throw error;
      reportUnreadable(container, messageOf(error));
    },
  };
  return readContainerLogs(group, range, context);
}
