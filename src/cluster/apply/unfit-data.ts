/**
 * The first step of `up`: sets aside data that members must not start with. These are files that were emptied in part
 * or in whole, and those of members that the user wants to rebuild. The plan then has these members get the others'
 * data.
 */
import { isUp } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { suggestsCommand } from '../../runtime/text/suggestion.js';
import { quorumOf } from '../model/members.js';
import { viewAfterElection } from '../observe/await-election.js';
import { awaitReady } from '../observe/await-ready.js';
import { noSuchMember } from '../observe/choose-members.js';
import { curesFor } from '../observe/cures.js';
import { explainTrouble, lostVoters } from '../observe/examine.js';
import { findEmptied } from '../observe/member-files.js';
import { isVoter } from '../observe/member-view.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from '../observe/observe.js';
import { judge } from '../observe/readiness.js';
import { membersOf, PROBE_TIMEOUT_MS, refuseBlind, viewMembers, type EnsembleView } from '../observe/view.js';
import { placementOf } from '../placement/placement-of.js';
import { refuseDataLoss } from '../plan/plan-guards.js';
import { reinstalledHost } from '../plan/replace-host.js';
import type { UpContext, UpRequest } from '../plan/up-request.js';
import { saveRecord } from './save-record.js';
import { formatRemoval, planRemoval, setAside } from './set-aside.js';
import { endContainer } from './stop-container.js';

/** Returns what it has done, or would do in a dry run, as lines of the plan. */
export async function setAsideUnfit(
  request: UpRequest,
  observed: ObservedEnsemble,
  context: UpContext,
): Promise<string[]> {
  const { rebuild = [], dryRun, acceptDataLoss } = request;
  if (rebuild.length > 0) await prepareRebuild(request, observed, context);
  if (!observed.record || request.mode === 'run') return [];
  const ids =
    rebuild.length > 0 ? rebuild : await checkEmptied(observed, context, { acceptDataLoss, mayCreate: !dryRun });
  const moved = reinstalledHost(request, observed);
  const removals = [...new Set([...ids, ...(moved ? [moved.id] : [])])].flatMap(
    (id) => planRemoval(observed, id) ?? [],
  );
  if (!dryRun)
    for (const removal of removals) await setAside(removal, await observe(context.engine, observed.name), context);
  if (moved && !dryRun) await saveRecord(context.engine, moved.record);
  return [
    ...removals.map(formatRemoval),
    ...(moved ? [`place member ${moved.id} on the new host of the same name`] : []),
  ];
}

/** For commands that only start containers. Only `up` keeps a member without data out of the election. */
export async function refuseEmptied(
  observed: ObservedEnsemble,
  context: Pick<UpContext, 'engine' | 'ask' | 'signal'>,
): Promise<void> {
  const [{ name }, ids] = [observed, await checkEmptied(observed, context)];
  if (ids.length === 0) return;
  throw new ZkdError(
    'refused',
    `The data of member ${ids.join(', ')} of ensemble "${name}" is gone: the others have to form a quorum first`,
    {
      suggestions: [`zkd cluster up ${name}`],
      details: { cluster: name, membersWithoutData: ids },
    },
  );
}

/** Returns the voting members whose files are gone. Throws `refused` if the others are no quorum. */
async function checkEmptied(
  observed: ObservedEnsemble,
  { engine, ask, signal }: Pick<UpContext, 'engine' | 'ask' | 'signal'>,
  { acceptDataLoss = false, mayCreate = false } = {},
): Promise<number[]> {
  if (placementOf(engine, observed.record?.settings).spansHosts) return [];
  const view = await viewMembers(engine, observed, { ask, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const emptied = await findEmptied(engine, view, mayCreate);
  if (emptied.length === 0 || acceptDataLoss) return emptied;
  const [members, lost] = [membersOf(observed), [...emptied, ...lostVoters(view)]];
  refuseDataLoss(
    observed.name,
    members,
    members.filter(({ id }) => lost.includes(id)),
  );
  return emptied;
}

/** Stops the members, if the others are a quorum with the same data before and after that. */
async function prepareRebuild(
  { name, rebuild: ids = [], dryRun, timeoutMs }: UpRequest,
  observed: ObservedEnsemble,
  { engine, ask, observer, signal }: UpContext,
): Promise<void> {
  if (!observed.record) throw noSuchEnsemble(name);
  for (const id of ids) if (membersOf(observed).every((member) => member.id !== id)) throw noSuchMember(observed, id);

  refuseBlind(engine, observed);
  const look = (): Promise<ObservedEnsemble> => observe(engine, name, { details: true });
  const demandSources = async (view: EnsembleView): Promise<number[]> => {
    const voters = view.members.filter(isVoter).map(({ id }) => id);
    const sources = judge(view.members).verdicts.filter(
      ({ id, sameData }) => sameData && voters.includes(id) && !ids.includes(id),
    );
    if (sources.length >= quorumOf(voters.length)) return sources.map(({ id }) => id);
    throw noSources(await explainTrouble(engine, view), ids);
  };
  const only = await demandSources(
    await viewAfterElection(engine, await look(), { ask, timeoutMs: PROBE_TIMEOUT_MS, signal, observer }),
  );
  if (dryRun) return;
  const running = ids.flatMap((id) => observed.members.get(id)?.container ?? []).filter(isUp);
  try {
    await Promise.all(running.map((container) => endContainer(engine, container, signal)));
    // If one of them led, this is the first time that the others compare their digests with each other.
    await demandSources((await awaitReady(engine, await look(), { timeoutMs, signal, ask, only })).ensemble);
  } catch (error) {
    await Promise.allSettled(running.map(({ id }) => engine.startContainer(id)));
    throw error;
  }
}

function noSources(view: EnsembleView, ids: readonly number[]): ZkdError {
  const { name } = view.observed;
  const readiness = judge(view.members);
  const causes = readiness.causes.map(({ member, cause }) => `\n  member ${member}: ${cause}`).join('');
  const why = 'the other members are no quorum that is in sync and has the same data';
  const cures = curesFor(view, readiness).filter((command) => !suggestsCommand(command, '--rebuild'));
  return new ZkdError('refused', `Cannot rebuild member ${ids.join(', ')} of ensemble "${name}": ${why}${causes}`, {
    suggestions: cures.length > 0 ? cures : [`zkd cluster status ${name}`],
    details: { cluster: name, members: ids, causes: readiness.causes },
  });
}
