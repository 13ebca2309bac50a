/** Finds out which members of an ensemble without a quorum still have data, and how recent their data is. */
import type { Engine } from '../../engine/index.js';
import { hasReason } from '../../errors.js';
import { retryUntil } from '../../runtime/async/retry-until.js';
import type { DesiredMember } from '../model/members.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export interface Survivor {
  readonly member: number;
  /** The member's last transaction, or null if it has none or its server does not report it. */
  readonly zxid: string | null;
  /** The time at which the last transaction was written. */
  readonly lastChangeAt: string | null;
  /** Whether the server has reported that its tree does not match the digests in its files. */
  readonly damaged: boolean;
}

const MAX_LOG_LINES = 20_000;
const POLL_INTERVAL_MS = 500;
/** Matches the last transaction, which a server logs during an election. An observer logs a negative number. */
const PROPOSED_ZXID = /New election\. My id = \d+, proposed zxid=(0x[0-9a-f]+)/;
const LOADED_ZXID = /Snapshot loaded in \d+ ms, highest zxid is (0x[0-9a-f]+)/;
/** Matches the warnings that the tree differs from what its files describe. The server starts despite them. */
const DIGEST_MISMATCH = /Digests are not matching|First digest mismatch|is not covering the snapshot digest/;
const LAST_WRITE_TIME_COMMAND = 'stat -c %Y /datalog/version-2/log.* 2>/dev/null | sort -n | tail -n 1';

type LoggedState = Pick<Survivor, 'zxid' | 'damaged'>;

export const unknownSurvivor = (member: number): Survivor => ({
  member,
  zxid: null,
  lastChangeAt: null,
  damaged: false,
});

const toSignedZxid = (zxid: string): bigint => BigInt.asIntN(64, BigInt(zxid));

/** Reads what a server has logged about its data since it last started. Returns undefined until an election starts. */
async function readLoggedState(engine: Engine, container: string): Promise<LoggedState | undefined> {
  const since = (await engine.findContainer(container))?.startedAt;
  if (!since) return undefined;
  let proposed: string | undefined;
  let loaded: string | undefined;
  let damaged = false;
  for await (const { line } of engine.logs(container, { tail: MAX_LOG_LINES, since })) {
    proposed = PROPOSED_ZXID.exec(line)?.[1] ?? proposed;
    loaded = LOADED_ZXID.exec(line)?.[1] ?? loaded;
    damaged ||= DIGEST_MISMATCH.test(line);
  }
  if (proposed === undefined) return undefined;
  if (toSignedZxid(proposed) >= 0n) return { zxid: proposed, damaged };
  // A server without any data logs -1 as the loaded zxid, or 0 at its first startup.
  return { zxid: loaded !== undefined && toSignedZxid(loaded) > 0n ? loaded : null, damaged };
}

/**
 * Reads how recent the data of a running member is. Waits up to `timeoutMs` for a server that has just been started.
 * Log lines of earlier runs are ignored, because the member may have received more data since.
 */
export async function readSurvivor(
  engine: Engine,
  { id, container: name }: DesiredMember,
  { timeoutMs, signal }: { readonly timeoutMs: number; readonly signal: AbortSignal },
): Promise<Survivor> {
  const container = (await engine.findContainer(name))?.id ?? name;
  const logged = await retryUntil(() => readLoggedState(engine, container), {
    timeoutMs,
    intervalMs: POLL_INTERVAL_MS,
    signal,
  });
  const lastChangeAt = await readLastWriteTime(engine, container).catch(
    ignoreError('A server that cannot run with its data is not a survivor, and the others continue', {
      only: (error) => hasReason(error, 'not-running'),
    }),
  );
  if (lastChangeAt === undefined) return unknownSurvivor(id);
  return { ...unknownSurvivor(id), ...logged, lastChangeAt };
}

/** Returns the time of the last write to the member's transaction logs, or null if it has none. */
async function readLastWriteTime(engine: Engine, container: string): Promise<string | null> {
  const command = ['sh', '-c', LAST_WRITE_TIME_COMMAND];
  const { stdout } = await engine.exec(container, { command }).catch((error: unknown) => {
    if (!hasReason(error, 'on-another-host')) throw error;
    return engine.swarm.execInSidecar(container, { command });
  });
  const seconds = Number(stdout.toString('utf8').trim() || Number.NaN);
  return Number.isFinite(seconds) ? new Date(seconds * 1000).toISOString() : null;
}

/**
 * Returns the survivor with the most recent data, or undefined if no server reports its zxid. In a tie, returns the
 * first that is not known to be damaged.
 */
export function findMostRecent(survivors: readonly Survivor[]): Survivor | undefined {
  const zxidOf = ({ zxid }: Survivor): bigint => BigInt(zxid ?? 0);
  const withZxid = survivors.filter(({ zxid }) => zxid !== null);
  const newest = withZxid.filter((survivor) => withZxid.every((other) => zxidOf(survivor) >= zxidOf(other)));
  return newest.find(({ damaged }) => !damaged) ?? newest[0];
}
