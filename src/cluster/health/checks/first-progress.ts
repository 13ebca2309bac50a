/**
 * Builds the first progress record of a new ensemble. No file can have been deleted yet, so zkd starts no process to
 * list them. The name of the first transaction log follows from the zxid, and the next check adds the snapshots.
 */
import type { Engine } from '../../../engine/index.js';
import type { Member } from '../../../servers/health/index.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { epochOf, formatHex, isTransaction } from '../../../zookeeper/index.js';
import { emptyProgress, type MemberProgress } from '../../model/progress.js';
import type { EnsembleRecord } from '../../model/record.js';
import { topologyOf } from '../../topology/topology-of.js';
import type { ProgressCheck } from './check-progress.js';

const NOTHING_TO_RECORD: ProgressCheck = { unsaved: [], progress: undefined, containers: [] };

/** Returns undefined if the files have to be listed after all. */
export async function buildFirstProgress(
  engine: Engine,
  { ensemble, settings }: EnsembleRecord,
  members: readonly Member[],
): Promise<ProgressCheck | undefined> {
  const [slowest = 0n] = members.map(({ zxid }) => BigInt(zxid ?? 0)).sort((a, b) => Number(a - b));
  if (!topologyOf(settings).hasFileAccess || !isTransaction(slowest)) return NOTHING_TO_RECORD;
  // After a second election, the first transaction can be in either epoch.
  const epoch = epochOf(slowest);
  if (epoch > 1) return undefined;
  const firstLog = `log.${((BigInt(epoch) << 32n) + 1n).toString(16)}`;
  const containers = members.flatMap(({ containerId }) => containerId ?? []);
  // A later check must not take the first start, which had no data, for a loss. So the record is dated after it.
  const lastLineMs = Math.max(...(await Promise.all(containers.map((id) => readLastLineTime(engine, id)))));
  if (!Number.isFinite(lastLineMs)) return undefined;
  const recordedAt = new Date(Math.floor(lastLineMs / 1000) * 1000).toISOString();
  const entry: MemberProgress = { zxid: formatHex(slowest), snapshot: null, logs: [firstLog], process: '' };
  const entries = Object.fromEntries(members.map(({ id }) => [id, entry]));
  return { unsaved: [], progress: { ...emptyProgress(ensemble, 1), recordedAt, members: entries }, containers };
}

/** Returns NaN if the log is empty or cannot be read. */
function readLastLineTime(engine: Engine, container: string): Promise<number> {
  const read = async (): Promise<number> => {
    let timeMs = Number.NaN;
    for await (const { time } of engine.logs(container, { tail: 1 })) timeMs = Date.parse(time);
    return timeMs;
  };
  return read().catch(ignoreError('A listing of the files also tells the time', { fallback: Number.NaN }));
}
