/** Checks that the server.N lines of all servers lead to the same members. Pure. */
import { inNewContainers, type Suggestion } from '../../../runtime/text/suggestion.js';
import {
  compareMemberLists,
  describeLines,
  describeWrongLines,
  isOwn,
  suggestCorrection,
  type Correction,
  type Difference,
  type ListingServer,
} from '../../../servers/member-lists/index.js';
import { MEMBERS_KEY } from '../../../servers/images/index.js';
import { variableFor } from '../definition/config-source.js';
import { findPendingLines } from '../changed-config.js';
import { ranked, unknown, warn, type Finding } from '../finding.js';
import { isAvailable, toListingServer } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { andRecreate, IN_POD_TEMPLATE } from '../suggest-change.js';

type Listing = ListingServer & { readonly facts: ServerFacts };

/** Returns the lines that a server has after a restart, because only those can need a correction. */
function toListing(facts: ServerFacts): Listing {
  const listing = toListingServer(facts);
  return { ...listing, members: new Map([...listing.members, ...findPendingLines(facts)]), facts };
}

export function findAddressDifferences(servers: readonly ServerFacts[]): Finding[] {
  return compareMemberLists(servers.map(toListing)).map((difference) => {
    const { correction } = difference;
    const needsUser = correction?.wrong.some(({ server }) => !getsCurrentList(server.facts, servers));
    return correction && needsUser ? reportWrongLines(correction) : reportDifference(difference);
  });
}

const isDynamic = ({ settings }: ServerFacts): boolean => settings.has('dynamicConfigFile');

/** zkd maintains the lists of its own members. A member that has missed a reconfiguration gets it when it joins. */
function getsCurrentList(server: ServerFacts, servers: readonly ServerFacts[]): boolean {
  if (server.runtime?.ensemble !== undefined) return true;
  return isDynamic(server) && !isAvailable(server) && servers.some(isAvailable);
}

function reportWrongLines(correction: Correction<Listing>): Finding {
  const message = `${describeWrongLines(correction)}, so an election can fail`;
  return ranked(warn(message, ...suggestFixes(correction)), { rank: 'fact', namesServers: true });
}

function suggestFixes(correction: Correction<Listing>): Suggestion[] {
  const { correct, wrong } = correction;
  const servers = wrong.map(({ server }) => server.facts);
  if (servers.some(({ runtime }) => runtime?.pod))
    return [`${IN_POD_TEMPLATE}, use ${correct.address} in server.${correct.id}, and restart the pods one at a time`];
  const [first] = servers;
  const name = first && variableFor(first, MEMBERS_KEY)?.name;
  if (name && servers.every((server) => variableFor(server, MEMBERS_KEY)?.name === name && !isDynamic(server))) {
    const change = suggestCorrection(correction, () => name);
    return [inNewContainers(andRecreate(first, change))];
  }
  return [`${suggestCorrection(correction)}. Then restart one changed server at a time, the leader last`];
}

function reportDifference({ id, lines }: Difference): Finding {
  const subject = `the address of member ${id}`;
  // A server's own line is the address on which it listens, so it may differ from what the others use.
  const ofOthers = describeLines(lines.filter((line) => !isOwn(line)));
  if (ofOthers.length > 1)
    return warn(`${subject} is ${ofOthers.join(', but ')}`, `Use the same line server.${id} on all members`);
  return unknown(`${subject} is ${describeLines(lines).join(', but ')}, which may be the same machine`);
}
