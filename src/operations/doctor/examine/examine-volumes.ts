/** Finds the transaction logs that a recreated container has left behind on an anonymous volume. */
import { ignoreError } from '../../../runtime/ignore-error.js';
import { findOrphanedLogs, readVolumeTimes } from '../../data/index.js';
import type { ServerFacts } from '../server-facts.js';
import { findDataStorage } from '../storage.js';
import type { ExaminationContext } from './examine-server.js';

/** The times of volumes and files have whole seconds. */
const ROUNDING_MS = 1000;
/** A container gets its volumes at most this long before its first start writes `myid`. */
const MAX_START_DELAY_MS = 60_000;

export async function examineVolumes(server: ServerFacts, { queryEngine }: ExaminationContext): Promise<ServerFacts> {
  const { data, logs } = findDataStorage(server) ?? {};
  const container = server.runtime?.container;
  if (!container || !data?.mountPoint || data.isAnonymous || !logs?.isAnonymous) return server;
  const orphanedLogs = await queryEngine(async (engine) => {
    const times = await readVolumeTimes(engine, [data.volume, logs.volume]);
    const [dataVolumeMs, logsSinceMs] = times;
    const dataSinceMs = server.processFacts?.myIdWrittenAtMs ?? dataVolumeMs;
    if (dataSinceMs === undefined || logsSinceMs === undefined || dataSinceMs >= logsSinceMs) return undefined;
    const search = {
      image: container.image,
      fromMs: dataSinceMs - MAX_START_DELAY_MS,
      untilMs: logsSinceMs - ROUNDING_MS,
    };
    const volumes = await findOrphanedLogs(engine, search).catch(ignoreError('No old volume is named'));
    return volumes?.length ? { volumes, replacedAtMs: logsSinceMs } : undefined;
  });
  return { ...server, orphanedLogs };
}
