/**
 * Reads from a server's log which data the server loaded at each startup since the progress record was written. The log
 * is needed because the engine also restarts servers when zkd is not running. A server's current zxid cannot show a
 * data loss afterwards, because every election raises it.
 */
import type { Engine } from '../../../engine/index.js';

export interface ServerStart {
  /** The last zxid that the server loaded, or -1 if it had no data. */
  readonly zxid: bigint;
  /** Whether the loaded data failed to match the digests in the transactions. */
  readonly hasMismatch: boolean;
  /**
   * The server's first role after the startup. If it was `following`, the leader has sent the server any transactions
   * that it was missing.
   */
  role?: 'leading' | 'following';
}

const LOADED_LINE = /Snapshot loaded in \d+ ms, highest zxid is 0x([0-9a-f]+)/;
const LOADING_LINE = /Reading snapshot /;
const MISMATCH_LINE = /First digest mismatch/;
const SERVING_LINE = /Peer state changed: (leading|following|observing) - broadcast/;

/** Returns the server's startups after `recordedAt`. The list is empty if the log is gone or has no INFO lines. */
export async function readLaterStarts(engine: Engine, container: string, recordedAt: string): Promise<ServerStart[]> {
  const starts: ServerStart[] = [];
  let hasMismatch = false;
  // One second is added, because `recordedAt` is rounded down to whole seconds.
  for await (const { line } of engine.logs(container, { since: Date.parse(recordedAt) / 1000 + 1 })) {
    if (LOADING_LINE.test(line)) hasMismatch = false;
    if (MISMATCH_LINE.test(line)) hasMismatch = true;
    const loaded = LOADED_LINE.exec(line)?.[1];
    if (loaded !== undefined) starts.push({ zxid: BigInt.asIntN(64, BigInt(`0x${loaded}`)), hasMismatch });
    const state = SERVING_LINE.exec(line)?.[1];
    const last = starts.at(-1);
    if (last && state !== undefined) last.role ??= state === 'leading' ? 'leading' : 'following';
  }
  return starts;
}
