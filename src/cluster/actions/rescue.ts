/**
 * `rescue`: recovers an ensemble in which a majority has permanently lost its data. The member with the most recent
 * data becomes the only member and starts a new epoch. The ensemble then grows to its former size with new members.
 */
import { ZkdError } from '../../errors.js';
import { membershipOf, formatMemberIds, desiredMembers, type DesiredMember } from '../model/members.js';
import { networkName } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { noSuchEnsemble, observe, type ObservedEnsemble, type ObservedMember } from '../observe/observe.js';
import { placementOf } from '../placement/placement-of.js';
import { buildSeedRecord, checkForShrinkage } from '../placement/seed-record.js';
import { planOperations } from '../plan/plan-operations.js';
import { applyPlan } from '../apply/apply.js';
import { buildMemberQuestions } from './questions.js';
import { saveRecord } from '../apply/save-record.js';
import { stopImmediately } from '../apply/stop-container.js';
import { startEpoch, type PlanEpoch } from './start-epoch.js';
import { findMostRecent, readSurvivor, type Survivor } from './survivors.js';
import { UP_WITH_STORED_SETTINGS, bringUp, type UpResult } from './up.js';
import { advice, cmd } from '../../runtime/text/suggestion.js';
import { executeChange, type ChangePlan } from '../../runtime/change.js';
import type { UpContext } from '../gather/up-context.js';
import { describeLoss, matchesConfirmedPlan, planRescue, type RescuePlan } from './plan-rescue.js';
import { unfinishedError } from './unfinished-error.js';
import { step } from '../../runtime/step-observer.js';

export interface RescueRequest {
  readonly name: string;
  readonly timeoutMs: number;
  readonly yes: boolean;
  readonly dryRun: boolean;
}

export interface RescueResult extends Pick<UpResult, 'cluster' | 'changed' | 'tookMs'> {
  /** Voting members whose data is gone, or cannot be loaded. */
  readonly lost: readonly number[];
  readonly survivors: readonly Survivor[];
  /** The member whose data the ensemble continues with; null in a dry run if members have to be started first. */
  readonly from: number | null;
  readonly dryRun: boolean;
}

export interface RescueContext extends UpContext {
  readonly planEpoch: PlanEpoch;
}

type RescueOutcome = Pick<RescueResult, 'cluster' | 'lost' | 'survivors' | 'from'>;

/** How long a server may need to load its data before it logs its last transaction. */
const LOAD_TIMEOUT_MS = 30_000;
const STOP_TIMEOUT_MS = 10_000;

/**
 * Rescues the ensemble, unless it can still regain its quorum. If the rescue is interrupted, the same command finishes
 * it. After an interruption in the later steps, `up` also finishes it.
 */
export async function rescueEnsemble(request: RescueRequest, context: RescueContext): Promise<RescueResult> {
  const startedAt = performance.now();
  const { name, timeoutMs, yes, dryRun } = request;
  const plan = await planRescue(request, context);
  const { lost, survivors, best } = plan;
  const findings = { lost, survivors, from: best?.member ?? null };
  const finish = async (): Promise<UpResult> => {
    if (!dryRun) await removeFormerMembers(name, context);
    return bringUp({ ...UP_WITH_STORED_SETTINGS, name, timeoutMs, dryRun, yes: yes || !plan.onlyRotates }, context);
  };
  const resume = async (): Promise<RescueOutcome> => ({ cluster: (await finish()).cluster, ...findings });
  const rescue = async (): Promise<RescueOutcome> => {
    const chosen = await keepOneMember(request, plan, context);
    try {
      const { cluster } = await finish();
      return { cluster, lost, ...chosen };
    } catch (error) {
      throw unfinishedRescueError(error, name);
    }
  };
  const change: ChangePlan<RescueOutcome> = plan.isResumed
    ? { preview: resume, apply: resume }
    : {
        questions: buildMemberQuestions(name, [describeLoss(plan)]),
        preview: () => ({ cluster: null, ...findings }),
        apply: rescue,
      };
  const outcome = await executeChange(change, { dryRun, yes, confirm: context.confirm });
  return { ...outcome, changed: true, dryRun, tookMs: Math.round(performance.now() - startedAt) };
}

/**
 * Compares the data of the surviving members, and makes the one with the most recent data the only member. Rejects if
 * the user has confirmed a different member.
 */
async function keepOneMember(
  request: RescueRequest,
  confirmed: RescuePlan,
  context: RescueContext,
): Promise<Pick<RescueOutcome, 'survivors' | 'from'>> {
  const { engine, signal } = context;
  const { name, yes } = request;
  const plan = yes ? confirmed : await planRescue(request, context);
  if (!matchesConfirmedPlan(confirmed, plan)) throw ensembleChangedError(name);
  const { record, alive, observed } = plan;
  await startSurvivors(record, alive, observed, context);
  const timeoutMs = Math.min(request.timeoutMs, LOAD_TIMEOUT_MS);
  const survivors = await Promise.all(alive.map((member) => readSurvivor(engine, member, { timeoutMs, signal })));
  const best = findMostRecent(survivors);
  const chosen = alive.find(({ id }) => id === best?.member);
  if (!best || !chosen) throw noSurvivorError(name, alive);
  if (!yes && confirmed.best && confirmed.best.member !== best.member)
    throw differentSurvivorError(name, confirmed.best, best);
  if (best.damaged) context.observer.warn(`The tree of member ${best.member} does not match its digests`);
  const choice = { ...plan, chosen, lastChangeAt: best.lastChangeAt, timeoutMs: request.timeoutMs };
  try {
    await step(context, `continue with the data of member ${chosen.id}`, () => continueWithSurvivor(choice, context));
  } catch (error) {
    throw unfinishedRescueError(error, name);
  }
  return { survivors, from: best.member };
}

const unfinishedRescueError = (error: unknown, name: string): ZkdError =>
  unfinishedError(error, `The rescue of ensemble "${name}" is not finished`, {
    suggestions: ['Run the same command again to finish the work'],
  });

/**
 * Starts the members that have data. Running members are restarted, because they may not have noticed yet that the
 * others are gone. The members do not form a quorum, so nothing can be written, and each logs its last transaction.
 */
async function startSurvivors(
  record: EnsembleRecord,
  alive: readonly DesiredMember[],
  observed: ObservedEnsemble,
  { engine, observer, signal }: UpContext,
): Promise<void> {
  const network = record.settings.network ?? networkName(record.cluster);
  const health = { leader: null, healthy: new Set<number>() };
  const request = { name: record.cluster, record, members: alive, network, observed, outdated: [], health };
  const operations = planOperations({ ...request, acceptDataLoss: false });
  const plan = { record, members: desiredMembers(record), network, operations };
  const running = alive
    .flatMap(({ id }) => observed.members.get(id)?.container ?? [])
    .filter(({ state }) => state === 'running');
  await Promise.all([
    applyPlan({ engine, plan, observed, observer, signal }),
    ...running.map(({ id }) => engine.restartContainer(id, { timeoutMs: STOP_TIMEOUT_MS })),
  ]);
}

interface SurvivorChoice extends Pick<RescuePlan, 'record' | 'alive'>, Pick<Survivor, 'lastChangeAt'> {
  readonly chosen: DesiredMember;
  readonly timeoutMs: number;
}

/** Makes one member the only one of the ensemble, and plans new members in place of the others. */
async function continueWithSurvivor(
  { chosen, record, alive, lastChangeAt, timeoutMs }: SurvivorChoice,
  context: RescueContext,
): Promise<void> {
  const { engine, observer, signal } = context;
  const { members, hosts } = await observe(engine, record.cluster, { details: true });
  const survivor = members.get(chosen.id);
  if (!survivor) throw noSuchEnsemble(record.cluster);
  const next = buildSeedRecord(record, chosen.id, { hosts, renumber: true });
  for (const warning of checkForShrinkage(record, next)) observer.warn(warning);
  const placement = placementOf(engine, record.settings);
  const containerId = survivor.container.id;
  const secrets = placement.secrets(record, () => [containerId]);
  // The other survivors must not start again, because two of them could form a quorum with their old configuration. The
  // containers of lost members stay until the record is saved. A repeated command needs their logs to see that their
  // data cannot be loaded.
  const others = alive.filter(({ id }) => id !== chosen.id).flatMap(({ id }) => members.get(id) ?? []);
  await removeMembers(others, context);
  await stopImmediately(engine, survivor.container, signal);
  // The record is saved last, so that an interrupted command repeats the changes to the data and the configuration.
  await startEpoch({ record, member: survivor, lastChangeAt, timeoutMs }, context);
  const voter = { ...chosen, role: 'participant' } as const;
  await placement.resetServerList({ containerId, member: voter, members: [voter], record: next, secrets });
  // The container has to be recreated, because its label still says that the member is an observer.
  if (chosen.role === 'observer' && !record.settings.ephemeral) await engine.removeContainer(containerId);
  await saveRecord(engine, next);
}

/** Removes the containers of members that are no longer in the record, because new members take over their ports. */
async function removeFormerMembers(name: string, context: UpContext): Promise<void> {
  const { record, members } = await observe(context.engine, name);
  if (!record) throw noSuchEnsemble(name);
  const membership = membershipOf(record);
  const currentIds = [...membership.members, ...membership.joining, ...membership.leaving].map(({ id }) => id);
  const former = [...members.values()].filter(({ id }) => !currentIds.includes(id));
  await removeMembers(former, context);
}

async function removeMembers(members: readonly ObservedMember[], { engine, signal }: UpContext): Promise<void> {
  await Promise.all(
    members.map(async ({ container }) => {
      await stopImmediately(engine, container, signal);
      await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
    }),
  );
}

const ensembleChangedError = (name: string): ZkdError =>
  new ZkdError('conflict', `Ensemble "${name}" has changed since the rescue was planned, so nothing was done`, {
    suggestions: ['Run the same command again'],
    details: { cluster: name },
  });

function differentSurvivorError(name: string, confirmed: Survivor, best: Survivor): ZkdError {
  const finding = `member ${best.member} has the most recent usable data, not member ${confirmed.member}`;
  return new ZkdError('partial', `After a restart, ${finding}. Nothing was removed from ensemble "${name}"`, {
    suggestions: ['Run the same command again'],
    details: { cluster: name, confirmed: confirmed.member, from: best.member },
  });
}

function noSurvivorError(name: string, alive: readonly DesiredMember[]): ZkdError {
  const ids = alive.map(({ id }) => id);
  return new ZkdError(
    'timeout',
    `No server of ensemble "${name}" reported how recent its data is (checked ${formatMemberIds(ids)})`,
    {
      suggestions: [
        cmd`zkd cluster logs ${name}`,
        cmd`zkd cluster status ${name}`,
        advice`If these members have no data: ${cmd`zkd cluster restore FILE ${name} --replace --accept-data-loss`}`,
      ],
      details: { cluster: name, members: ids },
    },
  );
}
