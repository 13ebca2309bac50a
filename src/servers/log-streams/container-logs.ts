/** Reads the logs of a changing group of containers as one: the members of an ensemble, or a service's replicas. */
import { readLogFrom, type ContainerSummary, type LogLine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { systemClock, type Clock } from '../../runtime/async/retry-until.js';
import { LogPosition } from '../../runtime/text/log-position.js';
import { FollowedContainers, type ContainerGroup, type FollowContext } from './followed-containers.js';
import { followLogs, readExistingLogs, type LogRange } from './read-logs.js';

export interface ContainerLogsContext extends Omit<FollowContext, 'clock'> {
  readonly clock?: Clock;
}

interface ReadGroup<Line extends LogLine> extends ContainerGroup<Line> {
  /** The selected containers at the start. */
  readonly containers: readonly ContainerSummary[];
  /** Called for a dead container, whose log the engine does not return. */
  onDead(container: ContainerSummary): void;
}

/**
 * Yields batches of lines. Without `follow` it ends after all existing lines, sorted by time. With `follow`, later
 * lines are sorted within a short time window. Following continues while containers restart or are replaced and while
 * the engine is unavailable, and ends when the group has had no container for some seconds.
 */
export async function* readContainerLogs<Line extends LogLine>(
  group: ReadGroup<Line>,
  { follow, tail, since }: LogRange,
  context: ContainerLogsContext,
): AsyncGenerator<readonly Line[], void, undefined> {
  const { engine, signal, clock = systemClock } = context;
  const positions = new Map<string, LogPosition>();

  async function* readExistingLog(container: ContainerSummary, lineCount: number | undefined): AsyncIterable<Line> {
    const position = new LogPosition();
    positions.set(container.id, position);
    const postponesUnfinished = follow && container.state === 'running';
    const options = { tail: lineCount, since, signal, postponesUnfinished, needsWholeLines: follow };
    try {
      for await (const line of readLogFrom(engine, container.id, position, options))
        yield group.toLine(line, container);
    } catch (error) {
      // The engine reports a dead container like one that was removed while other logs were being read.
      if (hasReason(error, 'no-such-container')) {
        if (container.state === 'dead') group.onDead(container);
        return;
      }
      if (!group.onUnreadable) throw error;
      group.onUnreadable(container, error);
    }
  }

  if (tail === 0 && !follow) return;
  const openLogs = (lineCount: number | undefined): AsyncIterable<Line>[] =>
    group.containers.map((container) => readExistingLog(container, lineCount));
  yield* readExistingLogs(openLogs, { tail, signal });
  if (!follow) return;
  const findLogs = (stop: AbortSignal): AsyncIterable<AsyncIterable<Line>> =>
    new FollowedContainers(group, { ...context, since, positions, clock, signal: stop }).find();
  yield* followLogs(findLogs, { clock, signal });
}
