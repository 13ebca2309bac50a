/**
 * Finds data that members must not start with: files that were emptied in part or in whole, and those of members that
 * the user wants to rebuild. Checks that the other members can pass their data on.
 */
import type { Engine } from '../../engine/index.js';
import { ZkdError } from '../../errors.js';
import { cmd, suggestsCommand } from '../../runtime/text/suggestion.js';
import { quorumOf } from '../model/members.js';
import { viewAfterElection } from '../observe/await-election.js';
import { noSuchMember } from '../observe/choose-members.js';
import { curesFor } from '../observe/cures.js';
import { explainTrouble, lostVoters } from '../observe/examine.js';
import { findEmptied } from '../observe/member-files.js';
import { isVoter } from '../observe/member-view.js';
import { noSuchEnsemble, observe, type ObservedEnsemble } from '../observe/observe.js';
import { judge } from '../observe/readiness.js';
import { membersOf, PROBE_TIMEOUT_MS, refuseBlind, viewMembers, type EnsembleView } from '../observe/view.js';
import { placementOf } from '../placement/placement-of.js';
import { refuseDataLoss } from './plan-guards.js';
import type { UpContext } from './up-request.js';

/** Returns the voting members whose files are gone. Throws `refused` if the others are no quorum. */
export async function checkEmptied(
  observed: ObservedEnsemble,
  { engine, ask, signal }: Pick<UpContext, 'engine' | 'ask' | 'signal'>,
  { acceptDataLoss = false, mayCreate = false } = {},
): Promise<number[]> {
  if (placementOf(engine, observed.record?.settings).spansHosts) return [];
  const view = await viewMembers(engine, observed, { ask, timeoutMs: PROBE_TIMEOUT_MS, signal });
  const emptied = await findEmptied(engine, view, mayCreate);
  if (emptied.length === 0 || acceptDataLoss) return emptied;
  const members = membersOf(observed);
  const lost = [...emptied, ...lostVoters(view)];
  refuseDataLoss(
    observed.name,
    members,
    members.filter(({ id }) => lost.includes(id)),
  );
  return emptied;
}

/** Checks that these members can be rebuilt. Returns the voting members that will pass their data on. */
export async function checkRebuild(
  ids: readonly number[],
  observed: ObservedEnsemble,
  { engine, ask, observer, signal }: UpContext,
): Promise<number[]> {
  if (!observed.record) throw noSuchEnsemble(observed.name);
  for (const id of ids) if (membersOf(observed).every((member) => member.id !== id)) throw noSuchMember(observed, id);
  refuseBlind(engine, observed);
  const detailed = await observe(engine, observed.name, { details: true });
  const view = await viewAfterElection(engine, detailed, { ask, timeoutMs: PROBE_TIMEOUT_MS, signal, observer });
  return requireSources(engine, view, ids);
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
  const cures = curesFor(view, readiness).filter((cure) => !suggestsCommand(cure, '--rebuild'));
  return new ZkdError('refused', `Cannot rebuild member ${ids.join(', ')} of ensemble "${name}": ${why}${causes}`, {
    suggestions: cures.length > 0 ? cures : [cmd`zkd cluster status ${name}`],
    details: { cluster: name, members: ids, causes: readiness.causes },
  });
}
