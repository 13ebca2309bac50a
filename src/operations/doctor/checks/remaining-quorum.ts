/** Decides whether an ensemble can do without some of its servers. Pure. */
import { isQuorum, quorumOf } from '../../../zookeeper/index.js';
import type { Facts } from '../facts.js';
import type { ServerFacts } from '../server-facts.js';

export function hasQuorumWithout(lost: readonly ServerFacts[], { membership, voters }: Facts): boolean {
  const lostIds = lost.flatMap(({ id }) => id ?? []);
  if (!membership || lostIds.length < lost.length)
    return voters - lost.filter(({ isVoter }) => isVoter).length >= quorumOf(voters);
  return isQuorum(
    membership,
    [...membership.keys()].filter((id) => !lostIds.includes(id)),
  );
}

/** Returns whether these servers could elect a leader without any other member. */
export function formsQuorum(servers: readonly ServerFacts[], { membership, voters }: Facts): boolean {
  const ids = servers.flatMap(({ id }) => id ?? []);
  if (membership && ids.length === servers.length) return isQuorum(membership, ids);
  return servers.filter(({ isVoter }) => isVoter).length >= quorumOf(voters);
}
