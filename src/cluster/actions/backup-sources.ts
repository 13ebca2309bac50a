/** Compares the members that a backup may copy with the progress record. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { formatHex } from '../../zookeeper/index.js';
import type { BackupMember } from '../health/backup-member.js';
import { checkProgress, saveProgress } from '../health/checks/check-progress.js';
import { committedZxid, type Progress } from '../model/progress.js';
import { observe } from '../observe/observe.js';
import { describeUnsaved } from '../health/problems/progress-problems.js';
import { viewMembers } from '../health/view.js';
import { PROBE_TIMEOUT_MS } from '../../health/index.js';
import { warnAboutDataProblems } from './record-progress.js';
import type { ActionContext } from '../../action-context.js';

/** A loss of acknowledged writes that the user has not accepted. */
export interface UnacceptedLoss {
  /** The last zxid that the ensemble is known to have committed before the loss, and the time of that check. */
  readonly committedZxid: string;
  readonly recordedAt: string;
}

export interface BackupSources {
  /** The members whose files are complete, in their original order. */
  readonly members: readonly [BackupMember, ...BackupMember[]];
  readonly unacceptedLoss: UnacceptedLoss | undefined;
  /** Saves the progress record, so that zkd notices if the ensemble later loses the writes that it has now. */
  recordProgress(): Promise<void>;
}

/** Checks the members of a backup, and changes nothing. Rejects with `refused` if none of them has complete files. */
export async function checkBackupSources(
  members: readonly [BackupMember, ...BackupMember[]],
  { engine, probe, observer, signal }: ActionContext,
): Promise<BackupSources> {
  const name = members[0].record.cluster;
  const view = await viewMembers(engine, await observe(engine, name), { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const check = await checkProgress(engine, view);
  const { unsaved } = check;
  const causes = unsaved.map((member) => `member ${member.id}: ${describeUnsaved(member)}`);
  const [first, ...others] = members.filter(({ id }) => unsaved.every((member) => member.id !== id));
  if (!first)
    throw new ZkdError('refused', [`A backup of ensemble "${name}" would be incomplete`, ...causes].join('\n  '), {
      suggestions: ['Save the data first:', cmd`zkd cluster up ${name}`],
      details: { cluster: name, unsaved: unsaved.map(({ id }) => id) },
    });
  warnAboutDataProblems(name, check, { observer });
  return {
    members: [first, ...others],
    unacceptedLoss: describeUnacceptedLoss(check.progress),
    recordProgress: () => saveProgress(engine, check),
  };
}

function describeUnacceptedLoss(progress: Progress | undefined): UnacceptedLoss | undefined {
  return progress?.loss && { committedZxid: formatHex(committedZxid(progress)), recordedAt: progress.recordedAt };
}
