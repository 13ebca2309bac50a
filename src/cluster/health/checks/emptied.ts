/** Decides which voting members have less data in their files than they are known to have had. */
import { settleAll } from '../../../runtime/async/settle-all.js';
import { epochOf } from '../../../zookeeper/index.js';
import { desiredMembers } from '../../model/members.js';
import { quorumOf } from '../../../servers/health/index.js';
import { INITIALIZE_FILE, PROGRESS_FILE } from '../../model/names.js';
import { isSuperseded, latestProgress, type MemberProgress, type Progress } from '../../model/progress.js';
import type { EnsembleRecord } from '../../model/record.js';
import type { StoredFiles } from '../../observe/files/stored-files.js';

export interface VoterFiles {
  readonly id: number;
  readonly files: StoredFiles;
  /** Whether the server may be starting. A new server briefly has neither the `initialize` file nor a snapshot. */
  readonly isStarting?: boolean;
}

export interface EmptiedMember {
  readonly id: number;
  /** The last zxid in the member's files, or undefined if it has no snapshot. */
  readonly zxid: bigint | undefined;
}

export interface EmptiedMembers {
  readonly members: readonly EmptiedMember[];
  /** The progress record that the members' files were compared with. */
  readonly progress: Progress | undefined;
}

export const NONE_EMPTIED: EmptiedMembers = { members: [], progress: undefined };

interface ExaminedVoter extends VoterFiles {
  readonly recorded: MemberProgress | undefined;
  readonly state: 'complete' | 'incomplete' | 'no-snapshot' | 'no-log';
}

export async function examineVoters(voters: readonly VoterFiles[], record: EnsembleRecord): Promise<EmptiedMembers> {
  const readings = await settleAll(
    voters.map(async (voter) => {
      const [copy = '', epoch] = await Promise.all([voter.files.read(PROGRESS_FILE), voter.files.epoch()]);
      return { voter, copy, epoch };
    }),
  );
  const stored = latestProgress(
    readings.map(({ copy }) => copy),
    record,
  );
  const progress = stored && !readings.some(({ epoch }) => isSuperseded(stored, epoch)) ? stored : undefined;
  const examined = await settleAll(readings.map(({ voter, epoch }) => examineVoter(voter, epoch, progress)));
  const quorum = quorumOf(desiredMembers(record).filter(({ role }) => role === 'participant').length);
  const emptiedMembers = await settleAll(
    examined.map(async (voter): Promise<EmptiedMember[]> => {
      if (!(await isEmptied(voter, examined, quorum))) return [];
      if (await hasFileAppeared(voter)) return [];
      if (voter.state === 'no-snapshot') return [{ id: voter.id, zxid: undefined }];
      const { snapshot, zxid } = await voter.files.data();
      return [{ id: voter.id, zxid: snapshot === undefined ? undefined : zxid }];
    }),
  );
  return { members: emptiedMembers.flat().sort((a, b) => a.id - b.id), progress };
}

async function examineVoter(voter: VoterFiles, epoch: number, progress: Progress | undefined): Promise<ExaminedVoter> {
  const { id, files } = voter;
  const recorded = progress?.members[id];
  const withState = (state: ExaminedVoter['state']): ExaminedVoter => ({ ...voter, recorded, state });
  if (progress && recorded && !(await files.reaches(recorded))) {
    // After a restore, the new epoch appears in a member's transaction log before it appears in its epoch file.
    const isRestored = isSuperseded(progress, epochOf((await files.data()).zxid));
    return withState(isRestored ? 'complete' : 'incomplete');
  }
  if (!recorded && !(await files.hasSnapshot())) return withState('no-snapshot');
  if (!recorded?.logs.length && !(await files.hasLog())) return withState('no-log');
  // A snapshot that is newer than the progress record contains the recorded data. The writes after that snapshot are
  // only in the last transaction log, so that log must exist.
  if (recorded && (await files.isLastLogMissing(recorded.logs.at(-1)))) return withState('incomplete');
  const hasUnrecordedEpoch = epoch > epochOf(BigInt(recorded?.zxid ?? 0));
  return withState(hasUnrecordedEpoch && (await files.isEpochLogMissing(epoch)) ? 'incomplete' : 'complete');
}

async function isEmptied(voter: ExaminedVoter, all: readonly ExaminedVoter[], quorum: number): Promise<boolean> {
  const { files, isStarting = false } = voter;
  switch (voter.state) {
    case 'complete':
      return false;
    case 'incomplete':
      return !(await wasOnlyBehind(voter, all, quorum));
    case 'no-snapshot': {
      const wasWritten = all.some(({ state }) => state === 'complete' || state === 'incomplete');
      if (wasWritten) return true;
      const isFirstStart = isStarting || (await files.has(INITIALIZE_FILE));
      return !isFirstStart || files.hasLog();
    }
    // A member has no transaction log before the first write, or just after it has received a snapshot.
    case 'no-log':
      return files.hasRemovedLog();
  }
}

/**
 * Returns whether the file that a member lacked exists by now. A new server can write its first snapshot or log between
 * two reads, and the change of its folder then looks like a removal. So this has to be the last read.
 */
async function hasFileAppeared({ state, files }: ExaminedVoter): Promise<boolean> {
  if (state === 'no-snapshot') return files.hasSnapshot();
  return state === 'no-log' && files.hasLog();
}

/**
 * Returns whether a member's transaction log was only lagging. A follower can apply a transaction before it has logged
 * it, which is harmless if a quorum has logged it.
 */
async function wasOnlyBehind(
  { files, recorded }: ExaminedVoter,
  all: readonly ExaminedVoter[],
  quorum: number,
): Promise<boolean> {
  if (!recorded) return false;
  const zxid = BigInt(recorded.zxid);
  const holders = all.filter((other) => other.state === 'complete' && BigInt(other.recorded?.zxid ?? 0) >= zxid);
  const data = await files.data();
  const hasLastLog = data.newestLog !== undefined && data.newestLog === recorded.logs.at(-1);
  const isLoadable = data.snapshot !== undefined && data.continuity !== 'gap';
  return holders.length >= quorum && hasLastLog && isLoadable && data.zxid < zxid;
}
