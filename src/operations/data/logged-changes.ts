/** Reads the changes in the transaction logs on a series of volumes. It only reads. */
import type { Engine } from '../../engine/index.js';
import { changesOf, type LoggedChange } from '../../zookeeper/files/index.js';
import { sourceOf } from './sources/data-source.js';
import { hasLogs } from './sources/list-data-folders.js';
import { readLogFiles } from './sources/log-files.js';
import { withOpenVolumes, type OpenFolder, type VolumeReading } from './sources/open-volumes.js';

interface LogReading extends VolumeReading {
  /** The name of the server's container. */
  readonly container: string;
  readonly volumes: readonly string[];
  /** The zxid of the snapshot that has all earlier changes. */
  readonly snapshotZxid: bigint;
  readonly visit: (change: LoggedChange, volume: string, timeMs: number) => void;
  /** Is called for each damaged log. The changes behind the damage are not visited. */
  readonly onDamage: (volume: string) => void;
}

/** Visits the changes in the order of the volumes. Returns whether the volumes could be listed. */
export async function readLoggedChanges(engine: Engine, request: LogReading): Promise<boolean> {
  const server = await engine.findContainer(request.container);
  if (!server) return false;
  const isRead = await withOpenVolumes(engine, { ...request, server }, async (folders, signal) => {
    for (const volume of request.volumes) {
      const logs = folders.find((folder) => folder.volume === volume && hasLogs(folder));
      if (logs) await readFolder(logs, { ...request, signal });
    }
    return true;
  });
  return isRead ?? false;
}

/** Always reads the newest log, because the snapshot may be that of a server that has started without it. */
async function readFolder(logs: OpenFolder, { snapshotZxid, visit, onDamage, signal }: LogReading): Promise<void> {
  const beforeNewest = (logs.newestLog ?? 1n) - 1n;
  const after = snapshotZxid < beforeNewest ? snapshotZxid : beforeNewest;
  for await (const event of readLogFiles(sourceOf({ data: undefined, datalog: logs }), after + 1n)) {
    signal.throwIfAborted();
    if ('end' in event) {
      if (event.end.kind === 'damaged') onDamage(logs.volume);
      continue;
    }
    for (const transaction of event.transactions.filter(({ zxid }) => zxid > after))
      for (const change of changesOf(transaction)) visit(change, logs.volume, transaction.timeMs);
  }
}
