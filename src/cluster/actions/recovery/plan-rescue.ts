/** Finds out whether an ensemble can be rescued, and with whose data. Changes nothing. */
import { ZkdError } from '../../../errors.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import { cmd } from '../../../runtime/text/suggestion.js';
import { rejectOtherRecovery } from '../../apply/process-lock.js';
import { warnAboutRecordProblem } from '../../gather/recover-record.js';
import { prepareRecovery } from '../../gather/recovery.js';
import { readLockouts } from '../../gather/rotation.js';
import { takeStock } from '../../gather/stock.js';
import { checkMemberData } from '../../gather/unusable-data.js';
import type { ActionContext } from '../../../action-context.js';
import { findLostVoters } from '../../health/checks/diagnose.js';
import { suggestBackup } from '../../health/problems/progress-problems.js';
import type { Lockout } from '../../model/lockouts.js';
import { desiredMembers, membershipOf } from '../../model/members.js';
import { keyStateOf } from '../../model/rotation.js';
import { hasNoData } from '../../../zookeeper/files/index.js';
import { findOtherHistories } from '../../../servers/copies/index.js';
import { quorumOf } from '../../../servers/health/index.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from '../../observe/observe.js';
import { isRotationUnfinished } from '../../observe/security/rotation.js';
import { requireAvailableHosts } from '../../placement/seed-record.js';
import { keepSecure } from '../../plan/lost-record.js';
import { refuseUnfinishedRestore } from '../../plan/plan-guards.js';
import type { PreparedRecovery, Recovery } from '../../plan/recovery.js';
import { suggestStoppingApplications } from '../../plan/recovery-applications.js';
import { hasDroppedWrites, hasLostWrites, listStock, type EnsembleStock } from '../../plan/stock.js';
import { topologyOf } from '../../topology/topology-of.js';
import { waitUntilIdle } from '../wait-until-idle.js';

export interface RescueRequest {
  readonly name: string;
  readonly timeoutMs: number;
  readonly yes: boolean;
  readonly dryRun: boolean;
  /** The member to continue with, instead of the best one. */
  readonly fromMember?: number;
  /** The write that selects one branch of that member's data. */
  readonly fromBranch?: bigint;
}

export interface RescuePlan {
  /** The voting members that have lost their data. */
  readonly lost: readonly number[];
  /** Undefined if an earlier rescue has already chosen its member, so that only `up` remains to be run. */
  readonly recovery?: PreparedRecovery;
  /**
   * Whether only a key rotation remains. Another command may have started the rotation, so an outage still has to be
   * confirmed.
   */
  readonly onlyRotates?: boolean;
  /** The clients that the key rotation after the recovery locks out. */
  readonly lockouts?: readonly Lockout[];
}

/** Plans the rescue. Rejects with `refused` if the ensemble can still regain its quorum, or if no data is left. */
export async function planRescue(
  { name, timeoutMs, fromMember, fromBranch }: RescueRequest,
  context: ActionContext,
): Promise<RescuePlan> {
  const { engine, observer, signal } = context;
  const observeEnsemble = (): Promise<ObservedEnsemble> => observe(engine, name, { details: true, readsVolumes: true });
  const observed = keepSecure(await waitUntilIdle(observeEnsemble, { name, timeoutMs, observer, signal }));
  warnAboutRecordProblem(observed, observer);
  const { record } = observed;
  if (!record) throw noSuchEnsemble(name);
  await rejectOtherRecovery(engine, observed);
  refuseUnfinishedRestore(observed);
  const check = await checkMemberData(observed, context, { isThorough: true, mayCreate: true });
  const voters = desiredMembers(record).filter(({ role }) => role === 'participant');
  const lostIds = [...check.emptied.map(({ id }) => id), ...findLostVoters(check.view)];
  const lost = voters.map(({ id }) => id).filter((id) => lostIds.includes(id));
  const isServing = check.view.members.some(({ health }) => health.status?.mode);
  if (lost.length === 0 && !check.needsRecovery) {
    // An earlier rescue may have been interrupted before its member restarted, while new members were joining, or
    // during the key rotation.
    const isAlone = record.hosts && record.membership && voters.length === 1 && !isServing;
    if (isAlone || membershipOf(record).joining.length > 0) return { lost };
    if (await isRotationUnfinished(engine, observed)) return { lost, onlyRotates: true };
  }
  if (!isServing) requireAvailableHosts(record, observed.hosts ?? []);
  const isNeeded = check.needsRecovery || voters.length - lost.length < quorumOf(voters.length);
  const showsLoss = (stock: EnsembleStock): boolean =>
    hasLostWrites(stock, quorumOf(voters.length)) || hasDroppedWrites(stock, fromMember);
  // The progress record knows nothing of the writes since zkd last ran. On a swarm, zkd cannot read the files.
  const readStock = (): Promise<EnsembleStock> =>
    takeStock({ record, view: check.view, progress: check.running.progress, timeoutMs }, context);
  const mayBeNeeded = isNeeded || (topologyOf(record.settings).hasFileAccess && showsLoss(await readStock()));
  if (!mayBeNeeded) throw rescueNotNeededError(name, voters.length, lost);
  const choice = { command: 'rescue', fromMember, fromBranch, timeoutMs } as const;
  const recovery = await prepareRecovery(record, check, choice, context);
  const { source, stock } = recovery.planned;
  // A member that was catching up can seem to be ahead of the quorum once.
  if (!isNeeded && !showsLoss(stock)) throw rescueNotNeededError(name, voters.length, lost);
  if (!source || source.state?.zxid === 0n) throw noDataLeftError(name, stock);
  // A member without writes can continue an unused ensemble, but not if it has only collected sessions since a loss.
  const hasLostData = lost.includes(source.id) || check.running.progress?.loss !== undefined;
  if (hasLostData && hasNoData(source.inventory)) throw noDataLeftError(name, stock);
  if (!isNeeded) rejectServedSource(name, recovery.planned, voters.length, lost);
  const rotatesKeys = desiredMembers(record).length > 1 || keyStateOf(record.security).isExposed;
  return { lost, recovery, lockouts: rotatesKeys ? await readLockouts(observed, context) : [] };
}

function rescueNotNeededError(name: string, voters: number, lost: readonly number[]): ZkdError {
  return new ZkdError(
    'refused',
    `Ensemble "${name}" does not need a rescue: ${voters - lost.length} of ${voters} voting members have their data, which is enough for a quorum`,
    { suggestions: [cmd`zkd cluster up ${name}`, cmd`zkd cluster status ${name}`], details: { cluster: name, lost } },
  );
}

/** Keeping the data that a quorum serves needs no outage, if that quorum can do without one member at a time. */
function rejectServedSource(name: string, { source, stock }: Recovery, voters: number, lost: readonly number[]): void {
  const others = source?.state && findOtherHistories(stock.members, source.state, ({ isServing }) => isServing);
  if (others?.length === 0) throw rescueNotNeededError(name, voters, lost);
  if (!others || voters === quorumOf(voters)) return;
  const ids = others.map(({ id }) => id);
  // `up` would start the other stopped members with their files.
  const stopped = others.filter(({ isServing }) => !isServing).flatMap(({ id }) => ['--rebuild', id]);
  const serving = others.filter(({ isServing }) => isServing).map(({ id }) => ['--rebuild', id]);
  const rebuilds = [stopped, ...serving].filter((flags) => flags.length > 0);
  throw new ZkdError('refused', `Ensemble "${name}" does not need a rescue: a quorum serves the chosen data`, {
    suggestions: [
      `The files of ${formatMemberIds(ids)} have another history. To set them aside, once all other members serve:`,
      ...rebuilds.map((flags) => cmd`zkd cluster up ${name} ${flags}`),
    ],
    details: { cluster: name, members: ids },
  });
}

function noDataLeftError(name: string, stock: EnsembleStock): ZkdError {
  const summary = `Ensemble "${name}" has no usable data to continue with, so there is nothing to rescue`;
  return new ZkdError('refused', [summary, ...listStock(stock)].join('\n  '), {
    suggestions: [
      ...suggestStoppingApplications(stock),
      suggestBackup(name),
      'Restore the data volumes, or start without data:',
      cmd`zkd cluster up ${name} --accept-data-loss`,
    ],
    details: { cluster: name, override: '--accept-data-loss' },
  });
}
