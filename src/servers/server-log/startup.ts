/** Reads from a server's log which data the server loaded when it started. Pure, except that it reads a stream. */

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

/** The start script writes the first of these two lines. The server writes the second, at level INFO. */
export const SCRIPT_START_LINE = /^Using config: /;
export const SERVER_START_LINE = /Reading configuration from: /;
export const LOAD_START_LINE = /Reading snapshot /;
export const LOAD_END_LINE =
  /Snapshot loaded in \d+ ms(?:, highest zxid is 0x(?<zxid>[\da-f]+))?(?:, digest is (?<digest>-?\d+))?/;
const MISMATCH_LINE = /First digest mismatch/;
const SERVING_LINE = /Peer state changed: (leading|following|observing) - broadcast/;
const SHORT_LOG_LINE = /is not covering the snapshot digest/;

/** Returns the server's startups, oldest first. The list is empty if the log has no INFO lines. */
export async function readStarts(lines: AsyncIterable<{ readonly line: string }>): Promise<ServerStart[]> {
  const starts: ServerStart[] = [];
  let hasMismatch = false;
  for await (const { line } of lines) {
    if (LOAD_START_LINE.test(line)) hasMismatch = false;
    if (MISMATCH_LINE.test(line)) hasMismatch = true;
    const loaded = LOAD_END_LINE.exec(line)?.groups?.['zxid'];
    if (loaded !== undefined) starts.push({ zxid: BigInt.asIntN(64, BigInt(`0x${loaded}`)), hasMismatch });
    const state = SERVING_LINE.exec(line)?.[1];
    const last = starts.at(-1);
    if (last && state !== undefined) last.role ??= state === 'leading' ? 'leading' : 'following';
  }
  return starts;
}

/** Returns the digest of the tree that the server loaded at its first startup, if the log shows it. */
export const findLoadedDigest = (lines: readonly string[]): string | undefined =>
  lines.map((line) => LOAD_END_LINE.exec(line)?.groups?.['digest']).find(Boolean);

/** Returns whether the server found that its transaction logs end before the last change in its snapshot. */
export const showsMissingTransactions = (lines: readonly string[]): boolean =>
  lines.some((line) => SHORT_LOG_LINE.test(line));
