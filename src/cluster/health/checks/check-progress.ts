/**
 * Compares the running members with the ensemble's progress record, and keeps that record up to date. The progress
 * record is a file in each container that stores the zxid and the data files that each member had at the last check.
 *
 * Write errors, and the zxid with which a server has started, come from the container's log. The check can miss them if
 * that log was rotated, or if the engine had no space to write it.
 */
import type { Engine } from '../../../engine/index.js';
import { epochOf, formatHex, isTransaction } from '../../../zookeeper/index.js';
import { isStandalone } from '../../model/members.js';
import { quorumOf, isVoter } from '../../../servers/health/index.js';
import { PROGRESS_FILE } from '../../model/names.js';
import {
  committedZxid,
  emptyProgress,
  formatProgress,
  isMinorUpdate,
  isNewerProgress,
  isSuperseded,
  latestProgress,
  needsRecovery,
  REFRESH_INTERVAL_MS,
  type Loss,
  type MemberProgress,
  type Progress,
} from '../../model/progress.js';
import type { ServerStart } from '../../../servers/server-log/index.js';
import type { MemberView } from '../member-view.js';
import { readLaterEvents } from '../../observe/files/later-events.js';
import { missingFiles, neededFiles } from '../../observe/files/running-files.js';
import type { EnsembleView } from '../view.js';
import { findCleanCheck, forgetCleanCheck, rememberCleanCheck } from './clean-checks.js';
import { readFileSignature } from './file-signature.js';
import { topologyOf } from '../../topology/topology-of.js';
import {
  attempt,
  examineMember,
  listMemberFiles,
  listUnverified,
  zxidOf,
  type ExaminedMember,
  type RunningMember,
} from './examine-member.js';

/** A member whose data is complete only in its server's memory, because some of its files are missing or damaged. */
export interface UnsavedMember {
  readonly id: number;
  readonly isLeader: boolean;
  readonly missing: readonly string[];
  /** See `RunningFiles.damagedLogs`. */
  readonly damagedLogs: readonly string[];
}

export interface ProgressCheck {
  readonly unsaved: readonly UnsavedMember[];
  /** The members whose checksums were due to be verified, but whose files could not be read. */
  readonly unread?: readonly number[];
  /** The updated progress record, including any `loss`. Undefined if zkd cannot store one for this ensemble. */
  readonly progress: Progress | undefined;
  /** The record that is already stored in the containers, if they all have the same one. */
  readonly stored?: Progress;
  /** The containers whose files were listed, and to which the record is written. */
  readonly containers: readonly string[];
  /** Set if no files were listed, because they have not changed since a recent check that has found no problem. */
  readonly isSkipped?: true;
  /** The state of the files before they were listed. Set if a later command may rely on this check. */
  readonly signature?: string;
}

interface CheckedMember extends ExaminedMember {
  readonly recorded: MemberProgress | undefined;
  readonly loss: Loss | undefined;
  /** See `MemberProgress.hasGap`. The health check reports such a member, because its data differs. */
  readonly hasGap: boolean;
}

const EMPTY_CHECK: ProgressCheck = { unsaved: [], progress: undefined, containers: [] };

/**
 * Compares the running members with the progress record, without changing the ensemble. Verifies the checksums of a
 * member only after a write error, unless `verifiesAll` is set.
 */
export async function checkProgress(
  engine: Engine,
  { observed, members }: EnsembleView,
  { verifiesAll = false } = {},
): Promise<ProgressCheck> {
  const { record, restore } = observed;
  if (!record) return EMPTY_CHECK;
  forgetCleanCheck(record.ensemble);
  const running = (await Promise.all(members.map((view) => listMemberFiles(engine, view)))).flat();
  const { hasFileAccess } = topologyOf(record.settings);
  const unlisted = verifiesAll && hasFileAccess ? findUnlisted(members, running) : [];
  if (running.length === 0) return { ...EMPTY_CHECK, unread: unlisted };
  const copies = running.map(({ files }) => files.progress);
  const stored = latestProgress(copies, record) ?? emptyProgress(record.ensemble, 0);
  const isReplaced = members.some((view) => isSuperseded(stored, epochOf(zxidOf(view) ?? 0n)));
  const baseline = restore || isReplaced ? emptyProgress(record.ensemble, stored.revision) : stored;
  const examine = async (member: RunningMember): Promise<ExaminedMember> =>
    hasFileAccess ? examineMember(engine, member, baseline, verifiesAll) : { ...member, starts: [] };
  const examined = await Promise.all(running.map(examine));
  const checked = examined.map((member) => checkStarts(member, baseline, isStandalone(record)));
  const unverified = hasFileAccess ? await listUnverified(engine, observed, examined, baseline) : undefined;
  const progress = advanceProgress({ ...baseline, unverified }, checked, findLoss(checked, members));
  const unsaved = checked.flatMap((member) => findUnsaved(member, progress.loss !== undefined));
  const canBeStored = hasFileAccess && !copies.some(isNewerProgress);
  return {
    unsaved,
    unread: [...unlisted, ...examined.filter(({ checksums }) => checksums === 'unread').map(({ view }) => view.id)],
    progress: canBeStored ? progress : undefined,
    stored: new Set(copies).size === 1 ? stored : undefined,
    containers: running.map(({ container }) => container),
  };
}

/** Returns the members that serve, but whose files could not be listed. */
const findUnlisted = (members: readonly MemberView[], listed: readonly RunningMember[]): number[] =>
  members
    .filter((member) => zxidOf(member) !== undefined && !member.change && listed.every(({ view }) => view !== member))
    .map(({ id }) => id);

/**
 * Runs {@link checkProgress}, unless the members' files have not changed since a recent check that has found no
 * problem. A command that goes on to stop or change a member must not rely on a skipped check.
 */
export async function checkProgressIfDue(engine: Engine, view: EnsembleView): Promise<ProgressCheck> {
  const last = findCleanCheck(view.observed.record?.ensemble ?? '');
  const [signature, recordChangedAtMs, hasWriteError] = await Promise.all([
    attempt(readFileSignature(engine, view)),
    last && readRecordChangeTime(engine, view.members[0]?.observed?.container.id),
    last && mayHaveWriteError(engine, view, last.recordChangedAtMs),
  ]);
  const isUnchanged = signature === last?.signature && recordChangedAtMs === last?.recordChangedAtMs;
  if (isUnchanged && signature && recordChangedAtMs && !hasWriteError) return { ...EMPTY_CHECK, isSkipped: true };
  const check = await checkProgress(engine, view);
  return check.containers.length === view.members.length ? { ...check, signature } : check;
}

/**
 * Returns whether a member may have logged a write error since a time. The signature does not show a torn record,
 * because logs are preallocated, and the server rejoins its quorum without a restart.
 */
async function mayHaveWriteError(engine: Engine, { members }: EnsembleView, sinceMs: number): Promise<boolean> {
  const since = new Date(sinceMs).toISOString();
  const containers = members.flatMap(({ observed }) => observed?.container.id ?? []);
  const events = await Promise.all(containers.map((id) => attempt(readLaterEvents(engine, id, since))));
  return events.some((logged) => logged?.hasWriteError ?? true);
}

/** Returns when a member's copy of the progress record was written, which a zkd on another machine may have done. */
const readRecordChangeTime = async (engine: Engine, container: string | undefined): Promise<number | undefined> =>
  container === undefined ? undefined : attempt(engine.findChangeTime(container, PROGRESS_FILE));

/** Writes the progress record to all running members. Never rejects. */
export async function saveProgress(engine: Engine, check: ProgressCheck = EMPTY_CHECK): Promise<void> {
  await writeCopies(engine, check);
}

/** Returns whether all copies have been written. */
async function writeCopies(engine: Engine, { progress, containers }: ProgressCheck): Promise<boolean> {
  if (!progress) return false;
  const file = { path: PROGRESS_FILE, content: formatProgress(progress), mode: 0o644, uid: 0, gid: 0 };
  const writes = containers.map((container) => attempt(engine.writeFiles(container, [file]).then(() => true)));
  return (await Promise.all(writes)).every(Boolean);
}

/**
 * Saves the progress record unless the update is minor. Read-only commands use this function, because writing the
 * record takes as long as all their queries together. Also remembers the check for {@link checkProgressIfDue}.
 */
export async function refreshProgress(engine: Engine, check: ProgressCheck = EMPTY_CHECK): Promise<void> {
  const { stored, progress } = check;
  if (!progress) return;
  if (stored && isMinorUpdate(stored, progress))
    await rememberIfClean(engine, check, Date.parse(progress.recordedAt) - Date.parse(stored.recordedAt));
  else if (await writeCopies(engine, check)) await rememberIfClean(engine, check, 0);
}

/** Remembers a check that has found no problem, until the stored progress record is old enough to be written again. */
async function rememberIfClean(engine: Engine, check: ProgressCheck, recordAgeMs: number): Promise<void> {
  const { signature, progress, unsaved, containers } = check;
  if (!signature || !progress || unsaved.length > 0 || needsRecovery(progress) || progress.suspects) return;
  if (progress.unverified) return;
  const dueAtMs = Date.now() + REFRESH_INTERVAL_MS - recordAgeMs;
  const recordChangedAtMs = await readRecordChangeTime(engine, containers[0]);
  if (recordChangedAtMs) rememberCleanCheck(progress.ensemble, { signature, recordChangedAtMs, dueAtMs });
}

/**
 * Checks whether a server has started with missing data since the progress record was written, and whether writes were
 * lost.
 */
function checkStarts(member: ExaminedMember, baseline: Progress, isStandaloneServer: boolean): CheckedMember {
  const { view, files, starts } = member;
  const recorded = baseline.members[view.id];
  const committed = committedZxid(baseline);
  if (committed === 0n || recorded?.process === files.process)
    return { ...member, recorded, loss: undefined, hasGap: recorded?.hasGap === true };
  const hasGap = starts.at(-1)?.hasMismatch === true && missingFiles(files, recorded).length > 0;
  const incompleteStarts = starts.filter((start) => start.zxid < committed);
  // A leader has all committed transactions, unless they were lost.
  const startAsLeader = incompleteStarts.find(({ role }) => isStandaloneServer || role === 'leading');
  const isLeader = isStandaloneServer || view.health.status?.mode === 'leader';
  const isBehind = isLeader && (zxidOf(view) ?? committed) < committed;
  const loss = startAsLeader || isBehind ? { member: view.id, zxid: formatStartZxid(startAsLeader) } : undefined;
  // The data that a follower received from a leader may be in different files than the recorded ones.
  const hasCaughtUp = incompleteStarts.some(({ role }) => role === 'following');
  return { ...member, recorded: hasCaughtUp ? undefined : recorded, loss, hasGap };
}

function formatStartZxid(start: ServerStart | undefined): string | null {
  if (!start) return null;
  return formatHex(start.zxid < 0n ? 0n : start.zxid);
}

/**
 * Returns the data loss, if there is one. If only a minority of the members has a gap in its data, these members can be
 * rebuilt from the others. A quorum with a gap counts as a loss, because its data would be treated as correct.
 */
function findLoss(checked: readonly CheckedMember[], members: readonly MemberView[]): Loss | undefined {
  const withGap = checked.filter(({ view, hasGap }) => hasGap && isVoter(view));
  const loss = checked.find((member) => member.loss)?.loss;
  if (loss) return loss;
  const [first] = withGap;
  const isQuorum = withGap.length >= quorumOf(members.filter(isVoter).length);
  return first && isQuorum ? { member: first.view.id, zxid: null } : undefined;
}

function findUnsaved({ view, files, recorded, hasGap }: CheckedMember, isLost: boolean): UnsavedMember[] {
  if (hasGap) return [];
  // A new leader may write its newest snapshot again, under the same name.
  const hasServed = recorded?.process === files.process && !files.isWritingSnapshot;
  const hasData = zxidOf(view) !== undefined || hasServed || files.lostOpenLogs.length > 0;
  if (!hasData) return [];
  const missing = missingFiles(files, isLost ? undefined : recorded);
  const isLeader = view.health.status?.mode === 'leader';
  return missing.length > 0 ? [{ id: view.id, isLeader, missing, damagedLogs: files.damagedLogs }] : [];
}

/** Returns the next revision of the progress record. After a data loss, the recorded zxids no longer advance. Pure. */
function advanceProgress(baseline: Progress, checked: readonly CheckedMember[], found: Loss | undefined): Progress {
  const revision = baseline.revision + 1;
  const loss = baseline.loss ?? found;
  if (loss) return { ...baseline, revision, loss };
  const serving = checked.flatMap((member) => {
    const zxid = zxidOf(member.view);
    return zxid !== undefined && isTransaction(zxid) ? [{ ...member, zxid }] : [];
  });
  // Record the zxid of the slowest voter, which all voters have reached and have had time to log.
  const [slowest] = serving.filter(({ view }) => isVoter(view)).sort((a, b) => Number(a.zxid - b.zxid));
  if (!slowest) return { ...baseline, revision };
  const entries = serving.map(({ view, files, recorded, zxid, hasGap }): [number, MemberProgress] => {
    const reached = zxid < slowest.zxid ? zxid : slowest.zxid;
    const requiredFiles = neededFiles(files, recorded, reached);
    return [view.id, { zxid: formatHex(reached), ...requiredFiles, process: files.process, ...(hasGap && { hasGap }) }];
  });
  const members = { ...baseline.members, ...Object.fromEntries(entries) };
  return { ...baseline, revision, recordedAt: slowest.files.listedAt, members };
}
