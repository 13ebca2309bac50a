/** Chooses the member for a backup that has to reach back to an earlier state. */
import type { BackupMember } from '../../cluster/index.js';
import { withCleanUp } from '../../runtime/async/clean-up.js';
import { snapshotZxids } from '../../zookeeper/files/index.js';
import { openMembers, readTransactionLogs, type DataSource, type ReadContext } from '../data/index.js';

/**
 * Returns a member that has a snapshot at or before the zxid `since`, and all changes after that snapshot. If there is
 * no such member, warns and returns the member with the oldest logs.
 */
export async function findCoveringMember(
  members: readonly [BackupMember, ...BackupMember[]],
  since: bigint,
  { observer, signal }: ReadContext,
): Promise<BackupMember> {
  if (members.length === 1) return members[0];
  return withCleanUp(async (defer) => {
    const openedMembers = await openMembers(members, { signal, defer });
    for (const { member, source } of openedMembers) {
      const completeUntil = { zxid: member.zxid, timeMs: Date.now() };
      if (await hasAllChangesSince({ ...source, completeUntil }, since)) return member;
    }
    observer.warn(
      'No single member has all changes since the restored state. The backup of the current data is complete, ' +
        'but cannot restore every point in time between that state and now',
    );
    return openedMembers[0]?.member ?? members[0];
  });
}

async function hasAllChangesSince(source: DataSource, since: bigint): Promise<boolean> {
  const start = snapshotZxids(source.files.data).find((zxid) => zxid <= since);
  if (start === undefined) return false;
  for await (const { fault } of readTransactionLogs(source, start)) if (fault?.kind === 'loss') return false;
  return true;
}
