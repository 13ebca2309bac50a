/** Compares the transaction logs that earlier containers have left with the live tree. */
import { WorkPool } from '../../../runtime/async/work-pool.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import { findClueIn, type DataClue } from '../../../servers/client-log/index.js';
import type { LoggedChange } from '../../../zookeeper/files/index.js';
import { unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { readLoggedChanges } from '../../data/index.js';
import type { Facts } from '../facts.js';
import { labelOf } from '../members.js';
import { findContinuedZxid, findLostLogs } from '../replaced-logs.js';
import { findDataStorage } from '../storage.js';
import { hasLiveClue, type LiveTree } from './live-tree.js';

/** The last write to a znode in the old logs. */
interface Write {
  readonly volume: string;
  readonly timeMs: number;
  readonly clue: DataClue | undefined;
}

const CONCURRENT_READS = 500;

export async function findLostZnodes(
  facts: Facts,
  clues: readonly DataClue[],
  live: LiveTree,
): Promise<Facts['lostZnodes']> {
  const lost = findLostLogs(facts);
  if (!lost) return undefined;
  // The current logs show which znodes were deleted on purpose, after a restore had brought them back.
  const current = findDataStorage(lost.first)?.logs.volume;
  const writes = new Map<string, Write>();
  const transient = new Set<string>();
  const visit = (change: LoggedChange, volume: string, timeMs: number): void => {
    const { path } = change;
    const earlier = writes.get(path);
    if (change.type === 'acl' || (earlier?.clue && earlier.volume !== volume)) return;
    if (change.type === 'created' && change.kind !== 'persistent') transient.add(path);
    if (change.type === 'deleted') {
      writes.delete(path);
      transient.delete(path);
    } else if (volume !== current && !transient.has(path)) {
      writes.set(path, { volume, timeMs, clue: findClueIn(path, change.data, clues) });
    }
  };
  const damaged: string[] = [];
  const onDamage = (volume: string): void => {
    if (volume !== current) damaged.push(volume);
  };
  const volumes = [lost.volumes, current ?? []].flat();
  const snapshotZxid = findContinuedZxid(lost);
  const request = { ...live, container: labelOf(lost.first), volumes, snapshotZxid, visit, onDamage };
  const isRead = await live.queryEngine((engine) =>
    readLoggedChanges(engine, request).catch(ignoreError('Only a preview of the restore is suggested')),
  );
  return isRead ? live.withSession((session) => selectLost(writes, damaged, session)) : undefined;
}

async function selectLost(
  writes: ReadonlyMap<string, Write>,
  damaged: readonly string[],
  session: ZooKeeperSession,
): Promise<Facts['lostZnodes']> {
  const pool = new WorkPool(CONCURRENT_READS);
  const results = await Promise.all(
    Array.from(writes, ([path, write]) => pool.run(() => isLost(path, write, session))),
  );
  const lost = [...writes].filter((_, index) => results[index]);
  const volumes = new Set([...lost.map(([, { volume }]) => volume), ...damaged]);
  const pathsOn = (volume: string): string[] => lost.flatMap(([path, write]) => (write.volume === volume ? path : []));
  return new Map([...volumes].map((volume) => [volume, pathsOn(volume)]));
}

/** An application that starts without its data writes new ids, so the time alone does not decide. */
async function isLost(path: string, { timeMs, clue }: Write, session: ZooKeeperSession): Promise<boolean> {
  if (clue) return !(await hasLiveClue(path, clue, session));
  // A znode that an ACL hides exists.
  const stat = await unlessMissing(session.exists(path), 'no-auth');
  return stat === null || Date.parse(stat?.mtime ?? '') < timeMs;
}
