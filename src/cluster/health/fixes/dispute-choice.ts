/** Suggests what to do if the members' data differs and no majority shows which version is correct. Pure. */
import { advice, cmd, type Advice } from '../../../runtime/text/suggestion.js';
import { formatMemberIds } from '../../../runtime/text/member-ids.js';
import { usesTls } from '../../model/security.js';
import { isVoter, type Dispute } from '../../../servers/health/index.js';
import type { EnsembleView } from '../view.js';

/** Suggests commands to compare the versions of the data, and to keep one. zkd never makes this choice for the user. */
export function suggestChoice(view: EnsembleView, dispute: Dispute): Advice[] {
  const { name } = view.observed;
  const disputedIds = dispute.groups.flat().sort((a, b) => a - b);
  const hasVoter = (group: readonly number[]): boolean =>
    view.members.some((member) => group.includes(member.id) && isVoter(member));
  const choices = dispute.groups.filter(hasVoter).map((keptIds) => {
    const rebuilds = disputedIds.filter((id) => !keptIds.includes(id)).flatMap((id) => ['--rebuild', id]);
    const command = cmd`zkd cluster up ${name} ${rebuilds} --accept-data-loss`;
    return advice`To keep the data of ${formatMemberIds(keptIds)}: ${command}`;
  });
  return [...suggestComparison(view, dispute), ...choices];
}

function suggestComparison({ observed, members }: EnsembleView, { groups }: Dispute): Advice[] {
  const representatives = groups.flatMap(([id]) => members.filter((member) => member.id === id));
  // With only a connection string, `znode diff` would not find the keys of a secure ensemble.
  if (usesTls(observed.record))
    return representatives.map(({ id }) => {
      const command = cmd`zkd cluster shell ${observed.name} --member ${id}`;
      return advice`To inspect the data of member ${id}: ${command}`;
    });
  const [first, ...others] = representatives;
  return others.flatMap(({ id, address }) => {
    if (!first?.address || !address) return [];
    const command = cmd`zkd znode diff / / --connect ${first.address} --to-connect ${address}`;
    return [advice`To compare member ${first.id} with member ${id}: ${command}`];
  });
}
