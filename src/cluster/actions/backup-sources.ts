/** Prevents a backup from copying a member whose files were deleted while its server was running. */
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import type { BackupMember } from '../health/backup-member.js';
import { checkProgress } from '../health/checks/check-progress.js';
import { observe } from '../observe/observe.js';
import { describeUnsaved } from '../health/problems/progress-problems.js';
import { PROBE_TIMEOUT_MS, viewMembers } from '../health/view.js';
import { warnAboutDataProblems } from './record-progress.js';
import type { ActionContext } from '../../action-context.js';

/** Returns the members whose files are complete, in the same order. Rejects with `refused` if there is none. */
export async function selectMembersWithCompleteFiles(
  members: readonly [BackupMember, ...BackupMember[]],
  { engine, probe, observer, signal }: ActionContext,
): Promise<[BackupMember, ...BackupMember[]]> {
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
  return [first, ...others];
}
