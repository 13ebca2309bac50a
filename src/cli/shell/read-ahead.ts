/** Sends the reads of consecutive lines of a script together, which saves a round trip for each line. */
import { markHandled } from '../../runtime/ignore-error.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import { resolvePath } from './paths.js';

const REQUESTS = { get: 'get', ls: 'children', stat: 'exists' } as const;

/** A request that was sent for a line before its command has started. */
export interface EarlyRead {
  readonly request: (typeof REQUESTS)[keyof typeof REQUESTS];
  readonly path: string;
  readonly reply: Promise<unknown>;
}

/** A line that only reads one znode, and has no flags or quotes. */
const PLAIN_READ = /^(get|ls|stat) +([^\s'"\\#-][^\s'"\\]*)\s*$/;
const MAX_EARLY_READS = 32;

/**
 * Sends the requests of the lines from `start` on, and returns them in the same order. It stops at the first line that
 * is no plain read, so a read never overtakes a change, a `cd` or a `sync`.
 */
export function readAhead(
  session: ZooKeeperSession,
  currentPath: string,
  lines: readonly Buffer[],
  start: number,
): EarlyRead[] {
  const reads: EarlyRead[] = [];
  for (const line of lines.slice(start, start + MAX_EARLY_READS)) {
    const [, command, argument] = PLAIN_READ.exec(line.toString()) ?? [];
    if (argument === undefined) break;
    const request = REQUESTS[command as keyof typeof REQUESTS];
    const path = resolvePath(currentPath, argument);
    reads.push({ request, path, reply: markHandled<unknown>(session[request](path)) });
  }
  return reads;
}
