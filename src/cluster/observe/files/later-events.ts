/**
 * Reads a server's startups and write errors since the progress record was written. The log is needed because the
 * engine also restarts servers when zkd is not running. A server's current zxid cannot show a data loss afterwards,
 * because every election raises it.
 */
import type { Engine, LogLine } from '../../../engine/index.js';
import { readStarts, type ServerStart, showsWriteError } from '../../../servers/server-log/index.js';

export interface LaterEvents {
  /** The list is empty if the log is gone or has no INFO lines. */
  readonly starts: readonly ServerStart[];
  readonly hasWriteError: boolean;
}

/** The engine finds the end of a log at once, but reads all of the log to find a time. */
const TAIL_LINES = 500;

/** Returns what the server has logged since `recordedAt`. */
export async function readLaterEvents(engine: Engine, container: string, recordedAt: string): Promise<LaterEvents> {
  const recordedAtMs = Date.parse(recordedAt);
  const since = recordedAtMs / 1000;
  const tail = await Array.fromAsync(engine.logs(container, { since, tail: TAIL_LINES }));
  // The engine counts each part of a long line, so it may have cut the log although it has sent fewer lines.
  const lines = tail.length < TAIL_LINES / 2 ? tail : engine.logs(container, { since });
  let hasWriteError = false;
  async function* scan(): AsyncGenerator<LogLine> {
    for await (const entry of lines) {
      hasWriteError ||= showsWriteError(entry.line);
      // One second is added, because `recordedAt` is rounded down to whole seconds.
      if (Date.parse(entry.time) >= recordedAtMs + 1000) yield entry;
    }
  }
  const starts = await readStarts(scan());
  return { starts, hasWriteError };
}
