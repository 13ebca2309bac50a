/** Finds a member list that was copied from another member, with the 0.0.0.0 of that member's own line. Pure. */
import { formatList, pluralize } from '../../../runtime/text/plural.js';
import { inNewContainer, type Suggestion } from '../../../runtime/text/suggestion.js';
import { MEMBERS_KEY } from '../../../servers/images/index.js';
import type { Explanation } from '../checks/log.js';
import { configFileOf, serviceOf, variableFor } from '../definition/config-source.js';
import type { Facts } from '../facts.js';
import { findActualId, findExpectedId, hasDistinctIds, isHostOf, labelOf, listWildcardPeers } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { andRecreate, IN_POD_TEMPLATE } from '../suggest-change.js';

interface ExcludedMember {
  readonly member: ServerFacts;
  readonly id: number;
  /** The servers that have 0.0.0.0 in the line of that member. */
  readonly misconfigured: readonly ServerFacts[];
}

/** Returns the same cause for the member that cannot join and for those that keep it out. Only those need a fix. */
export function explainCopiedList(server: ServerFacts, facts: Facts): Explanation | undefined {
  const excluded = listExcludedMembers(facts).find(
    ({ member, misconfigured }) => member === server || misconfigured.includes(server),
  );
  if (!excluded) return undefined;
  const { member, id, misconfigured } = excluded;
  const names = formatList(misconfigured.map(labelOf));
  const effect = pluralize(misconfigured.length, 'it dials itself', 'they dial themselves');
  return {
    cause: `server.${id} is 0.0.0.0 in the member list of ${names}, so ${effect} instead of ${labelOf(member)}`,
    fixes: member === server ? [] : [suggestHost(server, excluded)],
  };
}

function listExcludedMembers(facts: Facts): ExcludedMember[] {
  if (!hasDistinctIds(facts)) return [];
  return facts.servers.flatMap((member) => {
    const id = findActualId(member);
    // If two servers have each other's id, their lists are right.
    if (!member.isLooking || id === undefined || (findExpectedId(member) ?? id) !== id) return [];
    const misconfigured = facts.servers.filter((other) => listWildcardPeers(other).some((line) => line.id === id));
    return misconfigured.length > 0 ? { member, id, misconfigured } : [];
  });
}

function suggestHost(server: ServerFacts, { member, id }: ExcludedMember): Suggestion {
  const service = serviceOf(member)?.service;
  const host = service !== undefined && isHostOf(member, service) ? service : `the host of ${labelOf(member)}`;
  const change = `replace 0.0.0.0 in server.${id} with ${host}`;
  if (server.runtime?.pod) return `${IN_POD_TEMPLATE}, ${change}, and restart the pods one at a time`;
  const dynamicFile = server.settings.get('dynamicConfigFile');
  const variable = dynamicFile === undefined ? variableFor(server, MEMBERS_KEY) : undefined;
  if (variable) return inNewContainer(andRecreate(server, `In ${variable.name}, ${change}`));
  const file = dynamicFile ?? configFileOf(server) ?? 'zoo.cfg';
  return `In ${file} of ${labelOf(server)}, ${change}. Then restart that server, and wait until it serves`;
}
