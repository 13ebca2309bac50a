/** Reads the first lines of a container's last run, which show how its program has started. */
import { logIgnoredError } from '../runtime/ignore-error.js';
import type { ContainerDetails, Engine, LogLine } from './engine.js';

const MAX_LINES = 1000;

/** Returns what it has read before the signal or an error. */
export async function readLogHead(
  engine: Engine,
  container: ContainerDetails,
  signal: AbortSignal,
): Promise<LogLine[]> {
  const { id, startedAt } = container;
  const lines: LogLine[] = [];
  if (startedAt === null) return lines;
  // The engine records the start only after the command has begun to write.
  const since = Math.floor(Date.parse(startedAt) / 1000) - 1;
  try {
    for await (const line of engine.logs(id, { since, signal })) {
      lines.push(line);
      if (lines.length === MAX_LINES) break;
    }
  } catch (error) {
    logIgnoredError('The start of a log is only additional evidence', error);
  }
  return lines;
}
