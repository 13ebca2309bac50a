/** Raises the versions of znodes. A client cannot set a version, so zkd writes the same data many times. */
import { hasReason } from '../../errors.js';
import { forEachConcurrently } from '../../runtime/async/work-pool.js';
import type { TransactionStep, ZooKeeperSession } from '../../zookeeper/index.js';
import { concernsNodeOnly } from '../tree/failures.js';
import { absolutePath } from '../tree/tree-path.js';
import { countPerTransaction } from './counters.js';

/** A znode that would have a lower version than it had. */
export interface LowVersion {
  readonly path: string;
  readonly found: number;
  readonly expected: number;
  readonly sizeBytes: number;
}

export interface VersionResult extends LowVersion {
  readonly outcome: 'raised' | 'overLimit' | 'failed';
  readonly error?: string;
}

/** The number of znodes with each outcome. */
export interface VersionReport extends Readonly<Record<VersionResult['outcome'], number>> {
  /** Up to `MAX_LISTED` znodes for each outcome, with the largest gap first. */
  readonly nodes: readonly VersionResult[];
  /** For each outcome, about how much each server writes to its transaction log if those versions are raised. */
  readonly logBytes: Readonly<Record<VersionResult['outcome'], number>>;
  /** The lowest limit with which all versions can be raised. */
  readonly neededLimit: number;
}

const MAX_LISTED = 1000;
/** Large transactions delay all other clients. */
const CONCURRENT_NODES = 4;
const MAX_RETRIES = 5;
/** The size of a write in a logged transaction, without its path and data. */
const WRITE_LOG_BYTES = 20;

const gapOf = ({ found, expected }: LowVersion): number => expected - found;

/** Returns what {@link raiseVersions} is going to do. */
export function previewVersions(session: ZooKeeperSession, nodes: readonly LowVersion[], limit: number): VersionReport {
  const results = nodes.map((node): VersionResult => ({
    ...node,
    outcome: gapOf(node) > limit ? 'overLimit' : 'raised',
  }));
  return toReport(session, results);
}

/** Raises each version that is at most `limit` too low. It never overwrites data, and is safe to repeat. */
export async function raiseVersions(
  session: ZooKeeperSession,
  nodes: readonly LowVersion[],
  { limit, signal }: { readonly limit: number; readonly signal: AbortSignal | undefined },
): Promise<VersionReport> {
  const results: VersionResult[] = [];
  await forEachConcurrently(nodes, CONCURRENT_NODES, async (node) => {
    if (gapOf(node) > limit) return void results.push({ ...node, outcome: 'overLimit' });
    try {
      await raiseVersion(session, node, signal);
      results.push({ ...node, outcome: 'raised' });
    } catch (error) {
      if (!concernsNodeOnly(error)) throw error;
      results.push({ ...node, outcome: 'failed', error: error.message });
    }
  });
  return toReport(session, results);
}

async function raiseVersion(
  session: ZooKeeperSession,
  node: LowVersion,
  signal: AbortSignal | undefined,
): Promise<void> {
  for (let retries = 0; ; retries += 1) {
    try {
      await rewrite(session, node, signal);
      return;
    } catch (error) {
      if (retries === MAX_RETRIES || !hasReason(error, 'bad-version', 'connection-lost')) throw error;
    }
  }
}

async function rewrite(
  session: ZooKeeperSession,
  { path, expected }: LowVersion,
  signal: AbortSignal | undefined,
): Promise<void> {
  const { data, stat } = await session.get(path);
  if (stat.version >= expected) return;
  const stepAt = (version: number): TransactionStep => ({ kind: 'set', path, data, version });
  const maxSteps = await countPerTransaction(session, [stepAt(0)], expected - stat.version);
  for (let version = stat.version; version < expected; version += maxSteps) {
    signal?.throwIfAborted();
    const length = Math.min(maxSteps, expected - version);
    await session.transact(Array.from({ length }, (_, index) => stepAt(version + index)));
  }
}

function toReport({ chroot }: ZooKeeperSession, results: readonly VersionResult[]): VersionReport {
  const counts = { raised: 0, overLimit: 0, failed: 0 };
  const logBytes = { ...counts };
  const sorted = results.toSorted((a, b) => gapOf(b) - gapOf(a));
  const nodes: VersionResult[] = [];
  for (const result of sorted) {
    const { path, sizeBytes, outcome } = result;
    const pathBytes = Buffer.byteLength(absolutePath(chroot ?? '/', path));
    logBytes[outcome] += gapOf(result) * (WRITE_LOG_BYTES + pathBytes + sizeBytes);
    counts[outcome] += 1;
    if (counts[outcome] <= MAX_LISTED) nodes.push(result);
  }
  return { ...counts, nodes, logBytes, neededLimit: sorted[0] ? gapOf(sorted[0]) : 0 };
}
