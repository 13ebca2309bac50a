/** Decides which servers may start while there is no quorum, and in which order. Pure. */
import { advice, cmd, type Suggestion } from '../../../runtime/text/suggestion.js';
import { Unavailable } from '../../../servers/access/index.js';
import { isMissingCommittedWrites } from '../../../servers/copies/index.js';
import type { StoredCopy } from '../../../zookeeper/files/index.js';
import type { Facts } from '../facts.js';
import { formsQuorum, hasQuorum, isEmpty, isResponding, labelOf } from '../members.js';
import type { ServerFacts } from '../server-facts.js';
import { stockOf, type ExaminedCopy } from '../stock.js';
import { formatList } from '../../../runtime/text/plural.js';

export const KEEP_EMPTY_STOPPED =
  'Unless the ensemble is new, do not start an empty server before zkd has read the files of all members';

/** Returns whether a server is empty, and could help to elect a leader without the data that another one may have. */
export function mustStayStopped(server: ServerFacts, facts: Facts): boolean {
  const { servers, voters } = facts;
  const isUnused = servers.length >= voters && servers.every(isEmpty);
  // zkd starts the members that it manages with a guard of its own.
  return isEmpty(server) && !isUnused && !hasQuorum(facts) && server.runtime?.ensemble === undefined;
}

/** Returns the other copies with writes that a server would start without. */
function listCopiesAhead(copy: StoredCopy<ExaminedCopy>, facts: Facts): StoredCopy<ExaminedCopy>[] {
  const stock = stockOf(facts);
  return stock.copies.filter((other) => other !== copy && stock.findMissingWrites(copy.latest, [other]));
}

/** Returns whether the files of a server are unknown only until its permissions are repaired. */
const hasLockedFiles = ({ files, startFacts }: ServerFacts): boolean =>
  files?.copy instanceof Unavailable && Boolean(startFacts?.deniedFolders.length);

/** Returns what to do instead of starting a server now, because it could help to discard the writes of another. */
export function adviseLaterStart(server: ServerFacts, facts: Facts): Suggestion | undefined {
  if (facts.voters <= 1) return undefined;
  const affected = hasQuorum(facts) ? [server] : facts.servers;
  if (affected.some(hasLockedFiles))
    return advice`Before you start any server, let zkd compare the files that it could not read: ${cmd`zkd doctor`}`;
  const delayed = listDelayed(facts);
  if (!delayed.includes(server)) return undefined;
  const names = formatList(delayed.map(labelOf));
  return `Start ${names} only after the others are serving, so that no quorum can form without the last writes`;
}

/** The start of the most complete copy can fail, so the servers that lag must remain fewer than a quorum. */
function listDelayed(facts: Facts): ServerFacts[] {
  if (hasQuorum(facts)) return [];
  const { copies } = stockOf(facts);
  const lagging = listInStartOrder(facts).filter((server) =>
    copies.some((copy) => copy.server === server && listCopiesAhead(copy, facts).length > 0),
  );
  const hasCompleteVoter = copies.some(({ server, isObserver }) => !isObserver && !lagging.includes(server));
  if (!hasCompleteVoter) return [];
  const running = lagging.filter(isResponding);
  const stopped = lagging.filter((server) => !isResponding(server));
  return stopped.filter((_, index) => formsQuorum([...running, ...stopped.slice(0, index + 1)], facts));
}

/**
 * Returns all servers. Without a quorum, those whose files need a repair of permissions are first. The most complete
 * copy follows, and other unread ones are last.
 */
export function listInStartOrder(facts: Facts): readonly ServerFacts[] {
  const { servers } = facts;
  if (hasQuorum(facts)) return servers;
  const ranks = new Map(stockOf(facts).copies.map((copy) => [copy.server, listCopiesAhead(copy, facts).length]));
  const rankOf = (server: ServerFacts): number => ranks.get(server) ?? (hasLockedFiles(server) ? -1 : servers.length);
  return servers.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** Returns the servers that lack committed writes, if they could elect a leader. No order of starts rules that out. */
export function findIncompleteQuorum(candidates: readonly ServerFacts[], facts: Facts): ServerFacts[] {
  // The files of a server that has a leader may grow while zkd reads those of the others.
  if (facts.servers.some(({ status }) => status?.mode)) return [];
  const stock = stockOf(facts);
  const isQuorum = (copies: readonly ExaminedCopy[]): boolean =>
    formsQuorum(
      copies.map(({ server }) => server),
      facts,
    );
  const incomplete = stock.copies.filter(
    (copy) => candidates.includes(copy.server) && isMissingCommittedWrites(stock, copy, isQuorum),
  );
  return isQuorum(incomplete) ? incomplete.map(({ server }) => server) : [];
}
