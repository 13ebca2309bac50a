/**
 * `rescue`: a recovery after which the source is the only member. The ensemble then grows to its former size with new
 * members, so that no former member can come back.
 */
import { ZkdError } from '../../../errors.js';
import { executeChange, type ChangePlan } from '../../../runtime/change.js';
import { step, warnOnce } from '../../../runtime/step-observer.js';
import { formatHex } from '../../../zookeeper/index.js';
import { cancelDowngrade } from '../../apply/cancel-downgrade.js';
import { withRecoveryLock } from '../../apply/process-lock.js';
import { recover } from '../../apply/recover.js';
import { saveRecord } from '../../apply/save-record.js';
import { stopImmediately } from '../../apply/stop-container.js';
import type { UpContext } from '../../gather/up-context.js';
import { describeLockout, lockoutWarning } from '../../model/lockouts.js';
import { desiredMembers, membershipOf } from '../../model/members.js';
import type { EnsembleRecord } from '../../model/record.js';
import { noSuchEnsemble, observe, type ObservedMember } from '../../observe/observe.js';
import { placementOf } from '../../placement/placement-of.js';
import { buildSeedRecord, checkForShrinkage } from '../../placement/seed-record.js';
import { listRecoveryWarnings } from '../../plan/recovery-applications.js';
import { previewOutcome, previewRecovery } from '../../plan/recovery-loss.js';
import type { PreparedRecovery, Recovery } from '../../plan/recovery.js';
import { describeMemberCopy, hasFiles, type MemberCopy } from '../../plan/stock.js';
import { planRescue, type RescueRequest } from './plan-rescue.js';
import { buildMemberQuestions, changeOptionsOf } from '../questions.js';
import { unfinishedError } from './unfinished-error.js';
import { UP_WITH_STORED_SETTINGS, bringUp, type UpResult } from '../up/up.js';
import type { Consequence } from '../../model/consequence.js';
import type { ActionContext } from '../../../action-context.js';
import { checkImageForNewMembers } from '../../gather/image-change.js';

/** A member that still has files. */
export interface Survivor {
  readonly member: number;
  /** The last transaction that a server can load from the files, or null if there is none. */
  readonly zxid: string | null;
  /** The time at which that transaction was written. */
  readonly lastChangeAt: string | null;
  /** Whether the data is missing earlier writes, or is not exact. */
  readonly damaged: boolean;
  /** Describes the files. */
  readonly content: string;
}

export interface RescueResult extends Pick<UpResult, 'cluster' | 'changed' | 'tookMs'> {
  /** Voting members whose data is gone, incomplete, or cannot be loaded. */
  readonly lost: readonly number[];
  readonly survivors: readonly Survivor[];
  /** The member whose data the ensemble continues with; null in a dry run if members have to be created first. */
  readonly from: number | null;
  readonly dryRun: boolean;
}

type RescueOutcome = Pick<RescueResult, 'cluster' | 'lost' | 'survivors' | 'from'>;

/**
 * Rescues the ensemble, unless it can still regain its quorum. If the rescue is interrupted, the same command finishes
 * it. After an interruption in the later steps, `up` also finishes it.
 */
export async function rescueEnsemble(request: RescueRequest, baseContext: UpContext): Promise<RescueResult> {
  const startedAt = performance.now();
  // The final `up` would repeat the warnings about the key rotation.
  const context = { ...baseContext, observer: warnOnce(baseContext.observer) };
  const { name, timeoutMs, yes, dryRun } = request;
  const { lost, recovery, onlyRotates, lockouts = [] } = await planRescue(request, context);
  for (const lockout of lockouts) context.observer.warn(lockoutWarning(name, lockout));
  const up = {
    ...UP_WITH_STORED_SETTINGS,
    name,
    timeoutMs,
    dryRun,
    yes: yes || !onlyRotates,
    caller: { isRecovering: true },
  };
  if (recovery) await checkImageForNewMembers(up, context);
  const finish = async (): Promise<UpResult['cluster']> => {
    if (!dryRun) await removeFormerMembers(name, context);
    return (await bringUp(up, context)).cluster;
  };
  const resume = async (): Promise<RescueOutcome> => ({ cluster: await finish(), lost, survivors: [], from: null });
  const rescue = async (current: PreparedRecovery, confirmed: Recovery): Promise<RescueOutcome> => {
    try {
      const applied = await keepOneMember(current, yes ? undefined : confirmed, context);
      return { cluster: await finish(), lost, ...describeChoice(applied) };
    } catch (error) {
      throw unfinishedError(error, `The rescue of ensemble "${name}" is not finished`, {
        suggestions: ['Run the same command again to finish the work'],
      });
    }
  };
  const planChange = (confirmed: PreparedRecovery): ChangePlan<RescueOutcome> => ({
    warnings: listRecoveryWarnings(confirmed.planned.stock),
    questions: buildMemberQuestions(name, [describeConsequence(confirmed.planned), ...lockouts.map(describeLockout)]),
    preview() {
      context.observer.warn(previewRecovery(name, confirmed.planned));
      return { cluster: null, lost, ...describeChoice(confirmed.planned) };
    },
    async apply() {
      const isRecordChanged = await cancelDowngrade(await observe(context.engine, name), context);
      const current = yes && !isRecordChanged ? confirmed : await planAfterPrompt(request, confirmed, context);
      return withRecoveryLock(context.engine, name, () => rescue(current, confirmed.planned));
    },
  });
  const change = recovery ? planChange(recovery) : { preview: resume, apply: resume };
  const outcome = await executeChange(change, changeOptionsOf(request, context));
  return { ...outcome, changed: true, dryRun, tookMs: Math.round(performance.now() - startedAt) };
}

const describeConsequence = (recovery: Recovery): Consequence => ({
  kind: 'rescue',
  text: previewOutcome('that all sessions end, and that it continues', recovery).join('. '),
});

function describeChoice({ stock, source, isProvisional }: Recovery): Pick<RescueOutcome, 'survivors' | 'from'> {
  const survivors = stock.members.copies.filter(hasFiles).map(toSurvivor);
  return { survivors, from: isProvisional ? null : (source?.id ?? null) };
}

function toSurvivor(copy: MemberCopy): Survivor {
  const { id, state } = copy;
  return {
    member: id,
    zxid: state && state.zxid > 0n ? formatHex(state.zxid) : null,
    lastChangeAt: state?.timeMs === undefined ? null : new Date(state.timeMs).toISOString(),
    damaged: state !== undefined && (state.intactUntil < state.zxid || !state.isExact),
    content: describeMemberCopy(copy),
  };
}

/** Returns whether a plan continues with the member that the user has confirmed. */
const keepsConfirmedSource = (confirmed: Recovery, current: Recovery): boolean =>
  confirmed.isProvisional || current.source?.id === confirmed.source?.id;

/** Plans again, because the prompt may have been open for a long time. Rejects if the answer no longer applies. */
async function planAfterPrompt(
  request: RescueRequest,
  confirmed: PreparedRecovery,
  context: ActionContext,
): Promise<PreparedRecovery> {
  const { recovery } = await planRescue(request, context);
  const isSameEnsemble = recovery?.record.ensemble === confirmed.record.ensemble;
  if (recovery && isSameEnsemble && keepsConfirmedSource(confirmed.planned, recovery.planned)) return recovery;
  throw new ZkdError(
    'conflict',
    `Ensemble "${request.name}" has changed since the rescue was planned, so nothing was done`,
    {
      suggestions: ['Run the same command again'],
      details: { cluster: request.name },
    },
  );
}

/** Recovers the data, and makes its source the only member. Rejects if the user has confirmed a different source. */
async function keepOneMember(
  prepared: PreparedRecovery,
  confirmed: Recovery | undefined,
  context: ActionContext,
): Promise<Recovery> {
  const { record } = prepared;
  const checkPlan = (current: Recovery): void => {
    if (confirmed && !keepsConfirmedSource(confirmed, current))
      throw differentSourceError(record.cluster, confirmed, current);
  };
  const { recovery, member } = await recover(prepared, context, checkPlan);
  if (desiredMembers(record).length > 1)
    await step(context, `make member ${member.id} the only member`, () => saveSeed(record, member, context));
  return recovery;
}

/** Makes one member the only one of the ensemble, and plans new members in place of the others. */
async function saveSeed(
  record: EnsembleRecord,
  seed: ObservedMember,
  { engine, observer }: ActionContext,
): Promise<void> {
  const { hosts } = await observe(engine, record.cluster);
  const next = buildSeedRecord(record, seed.id, { hosts, renumber: true });
  for (const warning of checkForShrinkage(record, next)) observer.warn(warning);
  const placement = placementOf(engine, record.settings);
  const containerId = seed.container.id;
  const secrets = placement.secrets(record, () => [containerId]);
  const [voter] = desiredMembers(next);
  if (!voter) throw noSuchEnsemble(record.cluster);
  await placement.resetServerList({ containerId, member: voter, members: [voter], record: next, secrets });
  // The container has to be recreated, because its label still says that the member is an observer.
  if (seed.role === 'observer' && !record.settings.ephemeral) await engine.removeContainer(containerId);
  // The record is saved last, so that an interrupted command repeats the changes to the data and the configuration.
  await saveRecord(engine, next);
}

/** Removes the containers of members that are no longer in the record, because new members take over their ports. */
async function removeFormerMembers(name: string, { engine, signal }: ActionContext): Promise<void> {
  const { record, members } = await observe(engine, name);
  if (!record) throw noSuchEnsemble(name);
  const membership = membershipOf(record);
  const currentIds = [...membership.members, ...membership.joining, ...membership.leaving].map(({ id }) => id);
  const former = [...members.values()].filter(({ id }) => !currentIds.includes(id));
  await Promise.all(
    former.map(async ({ container }) => {
      await stopImmediately(engine, container, signal);
      await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
    }),
  );
}

function differentSourceError(name: string, confirmed: Recovery, current: Recovery): ZkdError {
  const details = { cluster: name, confirmed: confirmed.source?.id, from: current.source?.id };
  const finding = `Now that all members have stopped, member ${details.confirmed} no longer has the best data`;
  return new ZkdError('partial', `${finding}. Nothing was removed from ensemble "${name}"`, { details });
}
