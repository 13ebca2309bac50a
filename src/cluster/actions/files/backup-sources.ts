/** Compares the members that a backup may copy with the progress record. */
import { ZkdError } from '../../../errors.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { epochOf, formatHex } from '../../../zookeeper/index.js';
import type { BackupMember } from '../../health/backup-member.js';
import {
  checkProgress,
  saveProgress,
  type ProgressCheck,
  type UnsavedMember,
} from '../../health/checks/check-progress.js';
import { committedZxid, needsRecovery, type Progress } from '../../model/progress.js';
import { observe } from '../../observe/observe.js';
import { describeUnsaved } from '../../health/problems/progress-problems.js';
import { viewMembers, type EnsembleView } from '../../health/view.js';
import { topologyOf } from '../../topology/topology-of.js';
import { PROBE_TIMEOUT_MS } from '../../../servers/health/index.js';
import { warnAboutDataProblems } from './record-progress.js';
import type { ActionContext } from '../../../action-context.js';

/** A loss of acknowledged writes that the user has not accepted. */
export interface UnacceptedLoss {
  /** The last zxid that the ensemble is known to have committed before the loss, and the time of that check. */
  readonly committedZxid: string;
  readonly recordedAt: string;
}

export interface BackupSources {
  /** The members whose files are not known to be incomplete, in their original order. */
  readonly members: readonly [BackupMember, ...BackupMember[]];
  readonly unacceptedLoss: UnacceptedLoss | undefined;
  /** Rejects with `refused` if the files of this member are incomplete. Absent if all members have been checked. */
  readonly checkFiles?: (member: BackupMember) => Promise<void>;
  /** Saves the progress record, so that zkd notices if the ensemble later loses the writes that it has now. */
  recordProgress(): Promise<void>;
}

type Members = BackupSources['members'];

/** Checks the members of a backup, and changes nothing. Rejects with `refused` if none of them has complete files. */
export async function checkBackupSources(members: Members, context: ActionContext): Promise<BackupSources> {
  const { engine, probe, signal } = context;
  const observed = await observe(engine, members[0].record.cluster);
  const view = await viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  return checkAllMembers(members, view, context);
}

/**
 * Works like {@link checkBackupSources} for members that were just chosen in `view`, but lists the files of only the
 * first one, unless that check is suspicious.
 */
export async function checkFirstSource(
  members: Members,
  view: EnsembleView,
  context: ActionContext,
): Promise<BackupSources> {
  const { engine } = context;
  const [first] = members;
  const hasRecord = topologyOf(first.record.settings).hasFileAccess && !view.observed.restore;
  if (!hasRecord || view.members.length === 1) return checkAllMembers(members, view, context);
  const checkAlone = ({ id }: BackupMember): Promise<ProgressCheck> =>
    checkProgress(engine, { ...view, members: view.members.filter((member) => member.id === id) });
  const check = await checkAlone(first);
  if (!isUneventful(check, first)) return checkAllMembers(members, view, context);
  return {
    members,
    unacceptedLoss: undefined,
    async checkFiles(member) {
      if (member === first) return;
      const { unsaved } = await checkAlone(member);
      if (unsaved.length > 0) throw incompleteFilesError(view.observed.name, unsaved);
    },
    recordProgress: () => saveProgress(engine, { ...check, containers: listRunningContainers(view) }),
  };
}

/**
 * Returns whether the check of one member shows that its files are complete and that no write was lost. A running
 * server loses writes only to a new leader, so neither the member nor the epoch may have changed since the record.
 */
function isUneventful({ unsaved, stored, progress }: ProgressCheck, { id, zxid }: BackupMember): boolean {
  if (unsaved.length > 0 || !stored || !progress || needsRecovery(progress)) return false;
  const current = progress.members[id];
  const isAdvanced = current?.zxid === formatHex(zxid);
  const isSameProcess = stored.members[id]?.process === current?.process;
  return isAdvanced && isSameProcess && epochOf(committedZxid(stored)) === epochOf(zxid);
}

const listRunningContainers = ({ members }: EnsembleView): string[] =>
  members.flatMap(({ observed, change }) =>
    observed?.container.state === 'running' && !change ? [observed.container.id] : [],
  );

async function checkAllMembers(
  members: Members,
  view: EnsembleView,
  { engine, observer }: ActionContext,
): Promise<BackupSources> {
  const { name } = view.observed;
  const check = await checkProgress(engine, view);
  const [first, ...others] = members.filter(({ id }) => check.unsaved.every((member) => member.id !== id));
  if (!first) throw incompleteFilesError(name, check.unsaved);
  warnAboutDataProblems(name, check, { observer });
  return {
    members: [first, ...others],
    unacceptedLoss: describeUnacceptedLoss(check.progress),
    recordProgress: () => saveProgress(engine, check),
  };
}

function incompleteFilesError(name: string, unsaved: readonly UnsavedMember[]): ZkdError {
  const causes = unsaved.map((member) => `member ${member.id}: ${describeUnsaved(member)}`);
  return new ZkdError('refused', [`A backup of ensemble "${name}" would be incomplete`, ...causes].join('\n  '), {
    suggestions: ['Save the data first:', cmd`zkd cluster up ${name}`],
    details: { cluster: name, unsaved: unsaved.map(({ id }) => id) },
  });
}

function describeUnacceptedLoss(progress: Progress | undefined): UnacceptedLoss | undefined {
  return progress?.loss && { committedZxid: formatHex(committedZxid(progress)), recordedAt: progress.recordedAt };
}
