/** Checks that the other members can pass their data on to those that the user wants to rebuild. */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd, suggestsCommand } from '../../runtime/text/suggestion.js';
import { quorumOf } from '../model/members.js';
import { viewAfterElection } from '../health/await-election.js';
import { noSuchMember } from '../observe/choose-members.js';
import { curesFor } from '../health/fixes/cures.js';
import { explainTrouble, lostVoters } from '../health/checks/examine.js';
import { isVoter } from '../health/member-view.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from '../observe/observe.js';
import { judge } from '../health/readiness.js';
import { PROBE_TIMEOUT_MS, type EnsembleView } from '../health/view.js';
import { membersOf, refuseBlind } from '../observe/addresses.js';
import { disputedSync, mayCopyDisputedData } from './dispute-guard.js';
import type { UpContext, UpRequest } from './up-request.js';

export interface Rebuild {
  readonly ids: readonly number[];
  /** The quorum that passes its data on. Undefined if there is none, and the user has chosen the data to keep. */
  readonly sources: readonly number[] | undefined;
}

/** Returns undefined if no member is to be rebuilt. Throws `refused` if the others may have the wrong data. */
export async function planRebuild(
  { rebuild: ids = [], acceptDataLoss }: UpRequest,
  observed: ObservedEnsemble,
  { engine, probe, observer, signal }: UpContext,
): Promise<Rebuild | undefined> {
  if (ids.length === 0) return undefined;
  if (!observed.record) throw noSuchEnsemble(observed.name);
  for (const id of ids) if (membersOf(observed).every((member) => member.id !== id)) throw noSuchMember(observed, id);
  refuseBlind(engine, observed);
  const detailed = await observe(engine, observed.name, { details: true });
  const view = await viewAfterElection(engine, detailed, { probe, timeoutMs: PROBE_TIMEOUT_MS, signal, observer });
  if (acceptDataLoss && isValidChoice(await explainTrouble(engine, view), ids)) return { ids, sources: undefined };
  const sources = await requireSources(engine, view, ids);
  if (mayCopyDisputedData(view.members, ids)) throw disputedSync(view, ids);
  return { ids, sources };
}

/**
 * Whether the user may keep the data of the other members although they are no quorum: no majority has shown who is
 * right, and the remaining members run with one version of the data.
 */
function isValidChoice(view: EnsembleView, ids: readonly number[]): boolean {
  const { verdicts, dispute } = judge(view.members);
  if (verdicts.some(({ sameData }) => sameData)) return false;
  const keptGroups = dispute?.groups.filter((group) => group.some((id) => !ids.includes(id))) ?? [];
  const unusable = [...ids, ...lostVoters(view)];
  const running = view.members.filter((member) => isVoter(member) && member.observed?.container.state === 'running');
  return keptGroups.length < 2 && running.some(({ id }) => !unusable.includes(id));
}

/** Returns the other voting members that have the same data. Throws `refused` if they are no quorum. */
export async function requireSources(engine: Engine, view: EnsembleView, ids: readonly number[]): Promise<number[]> {
  const voters = view.members.filter(isVoter).map(({ id }) => id);
  const sources = judge(view.members).verdicts.filter(
    ({ id, sameData }) => sameData && voters.includes(id) && !ids.includes(id),
  );
  if (sources.length >= quorumOf(voters.length)) return sources.map(({ id }) => id);
  throw noSources(await explainTrouble(engine, view), ids);
}

function noSources(view: EnsembleView, ids: readonly number[]): ZkdError {
  const { name } = view.observed;
  const readiness = judge(view.members);
  const causes = readiness.causes.map(({ member, cause }) => `\n  member ${member}: ${cause}`).join('');
  const why = 'the other members are no quorum that is in sync and has the same data';
  const cures = curesFor(view, readiness).filter((cure) => readiness.dispute || !suggestsCommand(cure, '--rebuild'));
  return new ZkdError('refused', `Cannot rebuild member ${ids.join(', ')} of ensemble "${name}": ${why}${causes}`, {
    suggestions: cures.length > 0 ? cures : [cmd`zkd cluster status ${name}`],
    details: { cluster: name, members: ids, causes: readiness.causes },
  });
}
