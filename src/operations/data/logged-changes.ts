/** Reads the changes in the transaction logs on a series of volumes. It only reads. */
import type { Engine } from '../../engine/index.js';
import { changesOf, type LoggedChange } from '../../zookeeper/files/index.js';
import type { TransactionStamp } from './log-point.js';
import { sourceOf } from './sources/data-source.js';
import { hasLogs } from './sources/list-data-folders.js';
import { readLogFiles } from './sources/log-files.js';
import { withOpenVolumes, type OpenFolder, type VolumeReading } from './sources/open-volumes.js';

/** The transaction that has made a change, and the volume of its log. */
export interface ChangeOrigin extends TransactionStamp {
  readonly volume: string;
}

interface LogReading extends VolumeReading {
  /** The name of the server's container. */
  readonly container: string;
  readonly volumes: readonly string[];
  /** The zxid of the snapshot that has all earlier changes. */
  readonly snapshotZxid: bigint;
  readonly visit: (change: LoggedChange, origin: ChangeOrigin) => void;
}

interface ReadingResult {
  /** The volumes on which no log was found, or a damaged one. The changes behind the damage are not visited. */
  readonly unreadVolumes: readonly string[];
}

/**
 * Visits the changes in the order of the volumes. Returns undefined if the volumes could not be listed, and rejects at
 * the time limit.
 */
export async function readLoggedChanges(engine: Engine, request: LogReading): Promise<ReadingResult | undefined> {
  const server = await engine.findContainer(request.container);
  if (!server) return undefined;
  return withOpenVolumes(engine, { ...request, server }, async (folders, signal) => {
    const unreadVolumes: string[] = [];
    for (const volume of request.volumes) {
      const logs = folders.find((folder) => folder.volume === volume && hasLogs(folder));
      const isRead = logs !== undefined && (await readFolder(logs, { ...request, signal }));
      if (!isRead) unreadVolumes.push(volume);
    }
    return { unreadVolumes };
  });
}

/**
 * Returns whether the logs are intact. Always reads the newest log, because the snapshot may be that of a server that
 * has started without it.
 */
async function readFolder(logs: OpenFolder, { snapshotZxid, visit, signal }: LogReading): Promise<boolean> {
  const beforeNewest = (logs.newestLog ?? 1n) - 1n;
  const after = snapshotZxid < beforeNewest ? snapshotZxid : beforeNewest;
  let isIntact = true;
  for await (const event of readLogFiles(sourceOf({ data: undefined, datalog: logs }), after + 1n)) {
    signal.throwIfAborted();
    if ('end' in event) {
      if (event.end.kind === 'damaged') isIntact = false;
      continue;
    }
    for (const transaction of event.transactions.filter(({ zxid }) => zxid > after)) {
      const origin = { volume: logs.volume, zxid: transaction.zxid, timeMs: transaction.timeMs };
      for (const change of changesOf(transaction)) visit(change, origin);
    }
  }
  return isIntact;
}
