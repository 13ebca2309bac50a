/** Finds members whose files were emptied in part or in whole. Checks that the other members can pass their data on. */
import { lostVoters } from '../observe/examine.js';
import { findEmptied } from '../observe/member-files.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { membersOf, PROBE_TIMEOUT_MS, viewMembers } from '../observe/view.js';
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
