/** Finds the servers that have not been restarted since a server.N line has changed. Pure. */
import { compareMemberLists, describeLines, type ListingServer } from '../../../servers/member-lists/index.js';
import { findPendingLines, reportsSettings, suggestRestarts } from '../changed-config.js';
import { isLeader, ranked, unknown, warn, type Finding } from '../finding.js';
import { toListingServer } from '../members.js';
import type { ServerFacts } from '../server-facts.js';

type Listing = ListingServer & { readonly facts: ServerFacts; readonly isPending: boolean };

/** Returns the lines that a server uses, and as a second list those that it will use after a restart. */
function toListings(facts: ServerFacts): Listing[] {
  const listing = { ...toListingServer(facts), facts, isPending: false };
  const pending = findPendingLines(facts);
  if (pending.size === 0 || !facts.reportedMembers) return [listing];
  return [
    { ...listing, members: facts.reportedMembers },
    { ...listing, id: undefined, members: pending, isPending: true },
  ];
}

/** Unlike a follower, a leader may have loaded /zookeeper/config from an old snapshot. */
const hasReliableReport = (server: ServerFacts): boolean => reportsSettings(server) || !isLeader(server);

export function findMissingRestarts(servers: readonly ServerFacts[]): Finding[] {
  return compareMemberLists(servers.flatMap(toListings)).flatMap(({ id, lines, correction }) => {
    const wrong = correction?.wrong ?? [];
    // A restart would not help a server whose file is wrong.
    const pending = lines.filter((line) => line.server.isPending && !wrong.includes(line));
    const names = pending.map(({ server }) => server.name);
    const used = lines.filter(({ server }) => !server.isPending && names.includes(server.name));
    if (used.length === 0) return [];
    const addresses = [...new Set(pending.map(({ address }) => address))].join(' or ');
    const message = `server.${id} has changed to ${addresses} in zoo.cfg, but without a restart it is still ${describeLines(used).join(' and ')}`;
    const fix = suggestRestarts(names);
    const outdated = used.filter((line) => wrong.includes(line));
    if (outdated.length === 0) return unknown(message, fix);
    if (!outdated.some(({ server }) => hasReliableReport(server.facts))) return warn(message, fix);
    return ranked(warn(`${message}, so an election can fail`, fix), { rank: 'fact', namesServers: true });
  });
}
