/** `purge`: removes the old snapshots and transaction logs of an ensemble that zkd manages. */
import type { ActionContext } from '../../action-context.js';
import {
  DEFAULT_KEPT_SNAPSHOTS,
  findPurgeObstacles,
  listMemberVolumes,
  refreshAfterPurge,
  valueOfSetting,
  type MemberVolumes,
} from '../../cluster/index.js';
import { hasCode, ZkdError } from '../../errors.js';
import { settleAll } from '../../runtime/async/settle-all.js';
import type { ChangePlan } from '../../runtime/change.js';
import { step } from '../../runtime/step-observer.js';
import { formatCount } from '../../runtime/text/plural.js';
import { formatSize } from '../../runtime/text/quantities.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { describeDamage, describePlan, type FilePlan } from './file-plan.js';
import { sumUsedBytes, type DataFile } from './list-files.js';
import { describeLostHistory, findLostHistory, type LostHistory } from './lost-history.js';
import { planMember, removeObsolete } from './member-purge.js';
import { catchMemberError } from './member-shell.js';
import { inRemovalOrder, parseRetainCount, RETAIN_COUNT_KEY } from './retention.js';

export interface PurgeRequest {
  readonly name: string;
  /** The number of intact snapshots that each member keeps. The default is its `autopurge.snapRetainCount`. */
  readonly keep: number | undefined;
}

export interface MemberPurge {
  readonly id: number;
  /** The names of the files that were removed, or that a dry run would remove. */
  readonly removed: readonly string[];
  readonly reclaimedBytes: number;
  /** The snapshots that were verified, and are kept. */
  readonly keptSnapshots: readonly string[];
  /** Why the member was not purged, or not completely. */
  readonly error: string | null;
}

export interface PurgeResult {
  readonly cluster: string;
  readonly changed: boolean;
  readonly dryRun: boolean;
  readonly keep: number;
  readonly reclaimedBytes: number;
  readonly lostHistory: LostHistory;
  readonly members: readonly MemberPurge[];
}

/** A member is purged only if it has a plan and no error. */
interface Candidate {
  readonly member: MemberVolumes;
  readonly plan?: FilePlan;
  readonly error?: ZkdError;
}

/**
 * Plans the purge. It is safe to interrupt and to repeat. A member whose files cannot be read, or may be needed for a
 * repair, is skipped. Rejects if that is true of all members.
 */
export async function planPurge(request: PurgeRequest, context: ActionContext): Promise<ChangePlan<PurgeResult>> {
  const { name } = request;
  const { record, members } = await listMemberVolumes(context.engine, name);
  const keep =
    request.keep ?? parseRetainCount(valueOfSetting(record.settings, RETAIN_COUNT_KEY) ?? DEFAULT_KEPT_SNAPSHOTS);
  const candidates = await step(context, "verify the members' snapshots", async () => {
    const planned = await settleAll(members.map((member) => toCandidate(member, keep, context)));
    return withObstacles(name, planned, context);
  });
  rejectIfAllFailed(name, candidates);
  warnAboutDamage(candidates, context);
  const toResult = (outcomes: readonly Candidate[], dryRun: boolean): PurgeResult => ({
    cluster: name,
    dryRun,
    keep,
    ...summarize(outcomes),
  });
  const preview = toResult(candidates, true);
  if (!preview.changed) return { preview: () => preview, apply: async () => toResult(candidates, false) };
  const files = formatCount(candidates.flatMap(listRemovals).length, 'file');
  return {
    steps: [...candidates.flatMap(describeRemoval), ...describeLostHistory(preview.lostHistory)],
    questions: [{ text: `Remove ${files} (${formatSize(preview.reclaimedBytes)}) from ensemble "${name}"?` }],
    preview: () => preview,
    apply: async () => toResult(await applyPurge(name, candidates, context), false),
  };
}

async function toCandidate(member: MemberVolumes, keep: number, context: ActionContext): Promise<Candidate> {
  try {
    return { member, plan: await planMember(member, keep, context) };
  } catch (error) {
    return { member, error: catchMemberError(error, context.signal) };
  }
}

async function withObstacles(name: string, all: readonly Candidate[], context: ActionContext): Promise<Candidate[]> {
  const obstacles = await findPurgeObstacles(name, context);
  return all.map((candidate) => {
    const obstacle = obstacles.get(candidate.member.id);
    if (obstacle === undefined || candidate.error) return candidate;
    return { ...candidate, error: new ZkdError('refused', `a repair may need its old files: ${obstacle}`) };
  });
}

async function applyPurge(name: string, planned: readonly Candidate[], context: ActionContext): Promise<Candidate[]> {
  // While the user has read the plan, members may have stopped or lost files.
  const { members } = await listMemberVolumes(context.engine, name);
  const current = planned.flatMap((candidate) =>
    members.filter(({ id }) => id === candidate.member.id).map((member) => ({ ...candidate, member })),
  );
  const candidates = await withObstacles(name, current, context);
  context.signal.throwIfAborted();
  const outcomes = await settleAll(candidates.map((candidate) => purgeMember(candidate, context)));
  rejectIfAllFailed(name, outcomes);
  const purged = outcomes.filter(({ error }) => !error).map(({ member }) => member.id);
  await refreshAfterPurge(name, purged, context);
  return outcomes;
}

async function purgeMember(candidate: Candidate, context: ActionContext): Promise<Candidate> {
  const { member, plan } = candidate;
  if (!plan || listRemovals(candidate).length === 0) return candidate;
  try {
    await step(context, `purge member ${member.id}`, () => removeObsolete(member, plan, context));
    return candidate;
  } catch (error) {
    return { ...candidate, error: catchMemberError(error, context.signal) };
  }
}

const listRemovals = ({ plan, error }: Candidate): DataFile[] => (plan && !error ? inRemovalOrder(plan.obsolete) : []);

function rejectIfAllFailed(name: string, candidates: readonly Candidate[]): void {
  if (candidates.some(({ error }) => !error)) return;
  const causes = candidates.map(({ member, error }) => `member ${member.id}: ${error?.message}`);
  const code = candidates.every(({ error }) => hasCode(error, 'refused')) ? 'refused' : 'failure';
  throw new ZkdError(code, [`Cannot purge any member of ensemble "${name}"`, ...causes].join('\n  '), {
    suggestions: [...candidates.flatMap(({ error }) => error?.suggestions ?? []), cmd`zkd cluster status ${name}`],
    details: { cluster: name },
  });
}

function warnAboutDamage(candidates: readonly Candidate[], { observer }: ActionContext): void {
  for (const { member, plan } of candidates)
    for (const snapshot of plan?.damaged ?? []) observer.warn(`member ${member.id}: ${describeDamage(snapshot)}`);
}

function describeRemoval(candidate: Candidate): string[] {
  const { member, plan } = candidate;
  if (!plan || listRemovals(candidate).length === 0) return [];
  return [`member ${member.id}: ${describePlan(plan)}`];
}

function summarize(candidates: readonly Candidate[]): Omit<PurgeResult, 'cluster' | 'dryRun' | 'keep'> {
  const removals = candidates.flatMap(listRemovals);
  const histories = candidates.flatMap(({ plan, error }) => (plan && !error ? [plan.history] : []));
  return {
    changed: removals.length > 0,
    reclaimedBytes: sumUsedBytes(removals),
    lostHistory: findLostHistory(histories),
    members: candidates.map(describeMember),
  };
}

function describeMember(candidate: Candidate): MemberPurge {
  const files = listRemovals(candidate);
  return {
    id: candidate.member.id,
    removed: files.map(({ name }) => name),
    reclaimedBytes: sumUsedBytes(files),
    keptSnapshots: candidate.plan?.kept.map(({ name }) => name) ?? [],
    error: candidate.error?.message ?? null,
  };
}
