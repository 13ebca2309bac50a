/** Reads the transaction logs that earlier containers have left, and their znodes in the live tree. */
import { WorkPool } from '../../../runtime/async/work-pool.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { DataClue } from '../../../servers/client-log/index.js';
import { unlessMissing, type ZooKeeperSession } from '../../../zookeeper/index.js';
import { readLoggedChanges } from '../../data/index.js';
import type { Facts, LostChange, LostZnodes } from '../facts.js';
import { labelOf } from '../members.js';
import { findContinuedZxid, findLostLogs } from '../replaced-logs.js';
import { findDataStorage } from '../storage.js';
import { findLostChange, mayHaveOutdatedAcl, mayHaveOutdatedData, type LiveZnode } from './compare-znode.js';
import type { LiveTree } from './live-tree.js';
import { LoggedZnodes, type LoggedZnode } from './logged-znodes.js';

const CONCURRENT_READS = 500;

/** Returns undefined if no logs were replaced, or if they could not all be found and read in time. */
export async function findLostZnodes(
  facts: Facts,
  clues: readonly DataClue[],
  live: LiveTree,
): Promise<LostZnodes | undefined> {
  const lost = findLostLogs(facts);
  if (!lost || lost.isCutShort) return undefined;
  // A member that has received a snapshot has not logged the changes in it.
  const currentVolumes = lost.affected.flatMap((server) => findDataStorage(server)?.logs.volume ?? []);
  const znodes = new LoggedZnodes(clues, currentVolumes);
  const request = {
    ...live,
    container: labelOf(lost.first),
    volumes: [...lost.volumes, ...currentVolumes],
    snapshotZxid: findContinuedZxid(lost),
    visit: znodes.add.bind(znodes),
  };
  const reading = await live.queryEngine((engine) =>
    readLoggedChanges(engine, request).catch(ignoreError('Only a preview of the restore is suggested')),
  );
  if (!reading) return undefined;
  const changes = await live.withSession((session) =>
    compareWithLiveTree(znodes.list(), request.snapshotZxid, session),
  );
  const unreadVolumes = reading.unreadVolumes.filter((volume) => !currentVolumes.includes(volume));
  return changes && { changes, unreadVolumes };
}

async function compareWithLiveTree(
  znodes: readonly LoggedZnode[],
  snapshotZxid: bigint,
  session: ZooKeeperSession,
): Promise<LostChange[]> {
  const pool = new WorkPool(CONCURRENT_READS);
  const compare = async (logged: LoggedZnode): Promise<LostChange | undefined> =>
    findLostChange(logged, await readLiveZnode(logged, session), snapshotZxid);
  const changes = await Promise.all(znodes.map((logged) => pool.run(() => compare(logged))));
  return changes.filter((change) => change !== undefined);
}

async function readLiveZnode(logged: LoggedZnode, session: ZooKeeperSession): Promise<LiveZnode> {
  const { path } = logged;
  const stat = await unlessMissing(session.exists(path), 'no-auth');
  if (!stat) return { stat };
  const content = mayHaveOutdatedData(logged, stat) ? await unlessMissing(session.get(path), 'no-auth') : undefined;
  const access = mayHaveOutdatedAcl(logged, stat) ? await unlessMissing(session.getAcl(path), 'no-auth') : undefined;
  return { stat, data: content?.data, acl: access?.acl };
}
