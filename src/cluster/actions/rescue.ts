/**
 * `rescue`: continues an ensemble whose majority has lost its data for good. The member with the most recent data
 * becomes the only one, and the ensemble grows again to its former size with new members.
 */
import { ZkdError } from '../../errors.js';
import { membershipOf, nameMembers, quorumOf, wantedMembers, type WantedMember } from '../model/members.js';
import { networkName } from '../model/names.js';
import type { EnsembleRecord } from '../model/record.js';
import { explainTrouble, lostVoters } from '../observe/examine.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from '../observe/observe.js';
import { PROBE_TIMEOUT_MS, viewMembers } from '../observe/view.js';
import { placementOf } from '../placement/placement-of.js';
import { aroundOne, demandHosts, shrinkWarnings } from '../placement/regroup.js';
import { refuseUnfinishedRestore } from '../plan/plan-guards.js';
import { planOperations } from '../plan/plan-operations.js';
import type { UpContext } from '../plan/up-request.js';
import { applyPlan } from '../apply/apply.js';
import { agree } from './agree.js';
import { lookWhenQuiet } from './await-quiet.js';
import { saveRecord } from '../apply/save-record.js';
import { endContainer } from '../apply/stop-container.js';
import { mostRecent, readSurvivor, type Survivor } from './survivors.js';
import { AS_STORED, bringUp, type UpResult } from './up.js';
import { cmd } from '../../runtime/text/suggestion.js';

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
  /** The member whose data the ensemble continues with. */
  readonly from: number | null;
}

/** How long a server may need to load its data before it names its last transaction. */
const LOAD_MS = 30_000;
const STOP_MS = 10_000;

/**
 * Refuses while a quorum can still return. Safe to repeat: if it was interrupted, the same command, or `up` later on,
 * finishes the work.
 */
export async function rescue(request: RescueRequest, context: UpContext): Promise<RescueResult> {
  const startedAt = performance.now();
  const { engine, observer, signal, confirm } = context;
  const { name, timeoutMs, yes, dryRun } = request;
  const look = (): Promise<ObservedEnsemble> => observe(engine, name, { details: true });
  const observed = await lookWhenQuiet(look, { name, timeoutMs, observer, signal });
  const { record } = observed;
  if (!record) throw noSuchEnsemble(name);
  refuseUnfinishedRestore(observed);

  const finish = async (found: Omit<RescueResult, 'cluster' | 'changed' | 'tookMs'>): Promise<RescueResult> => {
    const { cluster } = await bringUp({ ...AS_STORED, name, timeoutMs }, context);
    return { cluster, changed: true, ...found, tookMs: Math.round(performance.now() - startedAt) };
  };
  const voters = wantedMembers(record).filter(({ role }) => role === 'participant');
  const view = await viewMembers(engine, observed, { ask: context.ask, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const lost = lostVoters(await explainTrouble(engine, view, true));
  const alive = voters.filter(({ id }) => !lost.includes(id));
  // An earlier rescue was interrupted before its member ran again, or while new members joined.
  const isAlone =
    record.hosts &&
    record.membership &&
    voters.length === 1 &&
    view.members.every(({ health }) => !health.status?.mode);
  if (lost.length === 0 && (isAlone || membershipOf(record).joining.length > 0) && !dryRun)
    return finish({ lost, survivors: [], from: null });
  if (observed.hosts && view.members.every(({ health }) => !health.status?.mode)) demandHosts(record, observed.hosts);
  if (alive.length >= quorumOf(voters.length)) throw quorumCanReturn(name, voters, lost);
  if (alive.length === 0) throw nothingLeft(name);
  if (!dryRun) await startSurvivors(record, alive, observed, context);
  const survivors = await Promise.all(
    alive
      .filter(({ id }) => !dryRun || observed.members.get(id)?.container.state === 'running')
      .map((member) => readSurvivor(engine, member, { timeoutMs: dryRun ? 0 : Math.min(timeoutMs, LOAD_MS), signal })),
  );
  const best = mostRecent(survivors);
  const found = { lost, survivors, from: best?.member ?? null };
  if (dryRun) return { cluster: null, changed: true, ...found, tookMs: Math.round(performance.now() - startedAt) };
  const chosen = alive.find(({ id }) => id === best?.member);
  if (!best || !chosen) throw noneStarts(name, alive);
  const silent = survivors.filter(({ zxid }) => zxid === null).map(({ member }) => member);
  const without = [...lost, ...silent].sort((a, b) => a - b);
  await agree(name, [whatIsLost(best, without)], { yes, confirm });
  await continueWith(chosen, record, context);
  return finish(found);
}

function whatIsLost({ member, zxid, lastChangeAt }: Survivor, lost: readonly number[]): string {
  const when = lastChangeAt === null ? '' : ` of ${lastChangeAt}`;
  return `that it continues with the data of member ${member}, whose last change is ${zxid ?? 'unknown'}${when}: later changes, which only ${nameMembers(lost)} had, are lost`;
}

/**
 * Starts the members that have data; those that run already, once more. They are no quorum, so nothing can be written,
 * and each names its last transaction. One that runs may not have noticed yet that the others are gone.
 */
async function startSurvivors(
  record: EnsembleRecord,
  alive: readonly WantedMember[],
  observed: ObservedEnsemble,
  { engine, observer, signal }: UpContext,
): Promise<void> {
  const network = record.settings.network ?? networkName(record.cluster);
  const health = { leader: null, healthy: new Set<number>() };
  const wanted = { name: record.cluster, record, members: alive, network, observed, outdated: [], health };
  const operations = planOperations({ ...wanted, acceptDataLoss: false });
  const plan = { record, members: wantedMembers(record), network, operations };
  const running = alive
    .flatMap(({ id }) => observed.members.get(id)?.container ?? [])
    .filter(({ state }) => state === 'running');
  await Promise.all([
    applyPlan({ engine, plan, observed, observer, signal }),
    ...running.map(({ id }) => engine.restartContainer(id, { timeoutMs: STOP_MS })),
  ]);
}

/** Makes one member the only one of the ensemble, and plans new members in place of the others. */
async function continueWith(
  chosen: WantedMember,
  record: EnsembleRecord,
  { engine, observer, signal }: UpContext,
): Promise<void> {
  const step = `continue with the data of member ${chosen.id}`;
  observer.start(step);
  const { members, hosts } = await observe(engine, record.cluster, { details: true });
  const own = members.get(chosen.id)?.container;
  if (!own) throw noSuchEnsemble(record.cluster);
  const next = aroundOne(record, chosen.id, { hosts, renumber: true });
  for (const warning of shrinkWarnings(record, next)) observer.caution(warning);
  const placement = placementOf(engine, record.settings);
  const secrets = placement.secrets(record, () => [own.id]);
  const others = [...members.values()].filter(({ id }) => id !== chosen.id);
  // The others must not start again: with their old configuration two of them could be a quorum.
  await Promise.all(
    others.map(async ({ container }) => {
      await endContainer(engine, container, signal);
      await engine.removeContainer(container.id, { force: true, anonymousVolumes: true });
    }),
  );
  await endContainer(engine, own, signal);
  // First its own configuration, then the record: without the second step the same command does both again.
  await placement.forgetServers({ containerId: own.id, member: chosen, members: [chosen], record: next, secrets });
  await saveRecord(engine, next);
  observer.end(step, 'done');
}

function quorumCanReturn(name: string, voters: readonly WantedMember[], lost: readonly number[]): ZkdError {
  const alive = voters.length - lost.length;
  return new ZkdError(
    'refused',
    `Ensemble "${name}" needs no rescue: ${alive} of ${voters.length} voting members have their data, which is enough for a quorum`,
    { suggestions: [cmd`zkd cluster up ${name}`, cmd`zkd cluster status ${name}`], details: { cluster: name, lost } },
  );
}

const nothingLeft = (name: string): ZkdError =>
  new ZkdError('refused', `No voting member of ensemble "${name}" has data: there is nothing to rescue`, {
    suggestions: ['Restore the data volumes, or start without data:', cmd`zkd cluster up ${name} --accept-data-loss`],
    details: { cluster: name, override: '--accept-data-loss' },
  });

function noneStarts(name: string, alive: readonly WantedMember[]): ZkdError {
  const ids = alive.map(({ id }) => id);
  return new ZkdError('timeout', `No server of ensemble "${name}" tells how recent its data is: ${nameMembers(ids)}`, {
    suggestions: [cmd`zkd cluster logs ${name}`, cmd`zkd cluster status ${name}`],
    details: { cluster: name, members: ids },
  });
}
