/**
 * Verifies that servers are one ensemble. Ids and lists of members cannot show this: two ensembles may have the same,
 * and one may know a member by several names. But one ensemble gives successive writes ascending zxids, whichever
 * member takes them, and two ensembles count independently.
 */
import type { DistinctServer } from '../../../connection/index.js';
import type { RoundTrip } from '../../../zookeeper/index.js';

/** Commits empty transactions through a server. */
export type Write = (server: DistinctServer) => Promise<RoundTrip>;

/** `unknown`: the writes have succeeded, but without zxids. */
export type WriteOrder = 'ascending' | 'unordered' | 'failed' | 'unknown';

/** Writes through the servers one after the other, and stops as soon as the result is known. */
export async function checkWriteOrder(servers: readonly DistinctServer[], write: Write): Promise<WriteOrder> {
  let latest = -1n;
  for (const server of servers) {
    const trip = await write(server);
    if (trip.outcome !== 'done') return 'failed';
    if (!trip.zxids) return 'unknown';
    if (trip.zxids.first <= latest) return 'unordered';
    latest = trip.zxids.last;
  }
  return 'ascending';
}

/** Returns the names of the servers of each ensemble, the largest first. Undefined if they cannot be compared. */
export async function groupByEnsemble(
  servers: readonly DistinctServer[],
  write: Write,
): Promise<string[][] | undefined> {
  const [first, ...others] = servers;
  if (!first) return [];
  // The first server comes again, because the others might only have higher zxids.
  const order = others.length === 0 ? 'ascending' : await checkWriteOrder([...servers, first], write);
  if (order === 'ascending') return [servers.map(({ name }) => name)];
  if (order !== 'unordered') return undefined;
  const strangers: DistinctServer[] = [];
  for (const other of others) {
    if (others.length === 1 || (await checkWriteOrder([first, other, first], write)) === 'unordered')
      strangers.push(other);
  }
  if (strangers.length === 0) return undefined;
  const own = servers.filter((server) => !strangers.includes(server)).map(({ name }) => name);
  const rest = (await groupByEnsemble(strangers, write)) ?? [strangers.map(({ name }) => name)];
  return [own, ...rest].sort((a, b) => b.length - a.length);
}
