/** Finds out whether an ensemble can be rescued, and with whose data. Changes nothing. */
import { ZkdError } from '../../errors.js';
import { cmd, type Suggestion } from '../../runtime/text/suggestion.js';
import { membershipOf, formatMemberIds, quorumOf, desiredMembers, type DesiredMember } from '../model/members.js';
import type { EnsembleRecord } from '../model/record.js';
import { diagnoseMembers, isUnloadable, findLostMembers, findLostVoters } from '../health/checks/diagnose.js';
import { suggestRestore } from '../health/fixes/last-resort.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from '../observe/observe.js';
import { isRotationUnfinished } from '../observe/security/rotation.js';
import { PROBE_TIMEOUT_MS, viewMembers, type EnsembleView } from '../health/view.js';
import { assertReachable } from '../observe/addresses.js';
import { requireAvailableHosts } from '../placement/seed-record.js';
import { refuseUnfinishedRestore } from '../plan/plan-guards.js';
import { warnAboutRecordProblem } from '../gather/recover-record.js';
import { refuseUnsavedRescue } from '../gather/unusable-data.js';
import type { UpContext } from '../gather/up-context.js';
import { keepSecure } from '../plan/lost-record.js';
import { waitUntilIdle } from './wait-until-idle.js';
import { findMostRecent, readSurvivor, unknownSurvivor, type Survivor } from './survivors.js';

export interface RescuePlan {
  readonly observed: ObservedEnsemble;
  readonly record: EnsembleRecord;
  /** Whether an earlier rescue has already chosen its member, so that only `up` remains to be run. */
  readonly isResumed: boolean;
  /**
   * Whether only a key rotation remains. Another command may have started the rotation, so an outage still has to be
   * confirmed.
   */
  readonly onlyRotates?: boolean;
  readonly lost: readonly number[];
  /** The members that may have data, voters first. */
  readonly alive: readonly DesiredMember[];
  readonly survivors: readonly Survivor[];
  /** The member to continue with; undefined if members have to be started before their data can be compared. */
  readonly best: Survivor | undefined;
}

/** Plans the rescue. Rejects with `refused` if the ensemble can still regain its quorum, or if no data is left. */
export async function planRescue(
  { name, timeoutMs }: { readonly name: string; readonly timeoutMs: number },
  context: UpContext,
): Promise<RescuePlan> {
  const { engine, probe, observer, signal } = context;
  const observeEnsemble = (): Promise<ObservedEnsemble> => observe(engine, name, { details: true, readsVolumes: true });
  const observed = keepSecure(await waitUntilIdle(observeEnsemble, { name, timeoutMs, observer, signal }));
  warnAboutRecordProblem(observed, observer);
  const { record } = observed;
  if (!record) throw noSuchEnsemble(name);
  refuseUnfinishedRestore(observed);
  const voters = desiredMembers(record).filter(({ role }) => role === 'participant');
  const view = await viewMembers(engine, observed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const diagnosedView = await diagnoseMembers(engine, view, true);
  const lost = findLostVoters(diagnosedView);
  const withoutData = findLostMembers(diagnosedView);
  const observers = desiredMembers(record).filter(({ role }) => role === 'observer');
  const alive = [...voters, ...observers].filter(({ id }) => !withoutData.includes(id));
  const serving = view.members.filter(({ health }) => health.status?.mode).map(({ id }) => id);
  // An earlier rescue may have been interrupted before its member restarted, while new members were joining, or
  // during the key rotation.
  const isAlone = record.hosts && record.membership && voters.length === 1 && serving.length === 0;
  const isGrowing = membershipOf(record).joining.length > 0;
  const resumed = { observed, record, isResumed: true, lost, alive, survivors: [], best: undefined };
  if (lost.length === 0 && (isAlone || isGrowing)) return resumed;
  if (lost.length === 0 && (await isRotationUnfinished(engine, observed))) return { ...resumed, onlyRotates: true };
  if (serving.length === 0) requireAvailableHosts(record, observed.hosts ?? []);
  if (voters.length - lost.length >= quorumOf(voters.length)) throw rescueNotNeededError(name, voters, lost);
  if (alive.length === 0) throw noDataLeftError(diagnosedView);
  assertReachable(engine, observed);
  await refuseUnsavedRescue(engine, view);
  const survivors = await Promise.all(alive.map((member) => previewSurvivor(member, observed, serving, context)));
  return { observed, record, isResumed: false, lost, alive, survivors, best: chooseSurvivor(survivors) };
}

/** Reads what is known about a member's data without starting or restarting the member. */
async function previewSurvivor(
  member: DesiredMember,
  observed: ObservedEnsemble,
  serving: readonly number[],
  { engine, signal }: UpContext,
): Promise<Survivor> {
  const { id, role } = member;
  if (observed.members.get(id)?.container.state !== 'running') return unknownSurvivor(id);
  const survivor = await readSurvivor(engine, member, { timeoutMs: 0, signal });
  // The logged zxid may be out of date. A member that has not yet noticed the loss of the quorum logged it at an
  // earlier election, and an observer logged it at startup.
  return serving.includes(id) || role === 'observer' ? { ...survivor, zxid: null } : survivor;
}

function chooseSurvivor(survivors: readonly Survivor[]): Survivor | undefined {
  if (survivors.length === 1) return survivors[0];
  return survivors.every(({ zxid }) => zxid !== null) ? findMostRecent(survivors) : undefined;
}

/** Describes what the user has to confirm. */
export function describeLoss({ alive, best, lost }: RescuePlan): string {
  if (!best) {
    const started = `that zkd starts ${formatMemberIds(alive.map(({ id }) => id))}`;
    const loss = `any later changes that reached only ${formatMemberIds(lost)}, or a member that does not start, will be lost`;
    return `${started}, and continues with the most recent data among them: ${loss}`;
  }
  const timeSuffix = best.lastChangeAt === null ? '' : ` at ${best.lastChangeAt}`;
  const data = `the data of member ${best.member}, whose last change is ${best.zxid ?? 'unknown'}${timeSuffix}`;
  const damage = best.damaged ? ', and whose tree does not match its digests' : '';
  return `that it continues with ${data}${damage}: any later changes that reached only ${formatMemberIds(lost)} will be lost`;
}

/** Returns whether the current plan does what the user confirmed for an earlier plan. */
export const matchesConfirmedPlan = (confirmed: RescuePlan, current: RescuePlan): boolean =>
  current.record.ensemble === confirmed.record.ensemble &&
  current.lost.join() === confirmed.lost.join() &&
  (confirmed.best === undefined || current.best?.member === confirmed.best.member);

function rescueNotNeededError(name: string, voters: readonly DesiredMember[], lost: readonly number[]): ZkdError {
  const alive = voters.length - lost.length;
  return new ZkdError(
    'refused',
    `Ensemble "${name}" does not need a rescue: ${alive} of ${voters.length} voting members have their data, which is enough for a quorum`,
    { suggestions: [cmd`zkd cluster up ${name}`, cmd`zkd cluster status ${name}`], details: { cluster: name, lost } },
  );
}

function noDataLeftError(view: EnsembleView): ZkdError {
  const { name } = view.observed;
  // `up` does not remove files that a server cannot load.
  const startEmpty: Suggestion[] = view.members.some(isUnloadable)
    ? []
    : ['Restore the data volumes, or start without data:', cmd`zkd cluster up ${name} --accept-data-loss`];
  return new ZkdError('refused', `No member of ensemble "${name}" has usable data, so there is nothing to rescue`, {
    suggestions: [...suggestRestore(view), ...startEmpty],
    details: { cluster: name, override: '--accept-data-loss' },
  });
}
