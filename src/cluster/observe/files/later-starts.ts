/**
 * Reads from a server's log which data the server loaded at each startup since the progress record was written. The log
 * is needed because the engine also restarts servers when zkd is not running. A server's current zxid cannot show a
 * data loss afterwards, because every election raises it.
 */
import type { Engine } from '../../../engine/index.js';
import { readStarts, type ServerStart } from '../../../servers/server-log/index.js';

/** Returns the server's startups after `recordedAt`. The list is empty if the log is gone or has no INFO lines. */
export function readLaterStarts(engine: Engine, container: string, recordedAt: string): Promise<ServerStart[]> {
  // One second is added, because `recordedAt` is rounded down to whole seconds.
  return readStarts(engine.logs(container, { since: Date.parse(recordedAt) / 1000 + 1 }));
}
