/**
 * Verifies that servers belong to one ensemble. Ids and member lists cannot show this, because two ensembles may have
 * the same ids and lists, and a member may have several names. So zkd compares zxids: one ensemble assigns ascending
 * zxids to successive writes, whichever member receives them, while two ensembles count independently.
 */
import type { DistinctServer } from '../../connection/index.js';
import type { RoundTrip } from '../../../zookeeper/index.js';

/** Commits empty transactions through a server. */
export type WriteProbe = (server: DistinctServer) => Promise<RoundTrip>;

/** The order of the zxids of successive writes. `unknown` means that the writes succeeded, but returned no zxids. */
export type WriteOrder = 'ascending' | 'unordered' | 'failed' | 'unknown';

/** Writes through the servers one after the other, and stops as soon as the result is known. */
export async function checkWriteOrder(servers: readonly DistinctServer[], write: WriteProbe): Promise<WriteOrder> {
  let latest = -1n;
  for (const server of servers) {
    const roundTrip = await write(server);
    if (roundTrip.outcome !== 'done') return 'failed';
    if (!roundTrip.zxids) return 'unknown';
    if (roundTrip.zxids.first <= latest) return 'unordered';
    latest = roundTrip.zxids.last;
  }
  return 'ascending';
}

/**
 * Groups the names of the servers by ensemble, the largest group first. Returns undefined if the servers cannot be
 * compared.
 */
export async function groupByEnsemble(
  servers: readonly DistinctServer[],
  write: WriteProbe,
): Promise<string[][] | undefined> {
  const [first, ...others] = servers;
  if (!first) return [];
  // Write through the first server again at the end, because the others may just happen to have higher zxids.
  const order = others.length === 0 ? 'ascending' : await checkWriteOrder([...servers, first], write);
  if (order === 'ascending') return [servers.map(({ name }) => name)];
  if (order !== 'unordered') return undefined;
  const outsiders: DistinctServer[] = [];
  for (const other of others) {
    if (others.length === 1 || (await checkWriteOrder([first, other, first], write)) === 'unordered')
      outsiders.push(other);
  }
  if (outsiders.length === 0) return undefined;
  const sameEnsemble = servers.filter((server) => !outsiders.includes(server)).map(({ name }) => name);
  const rest = (await groupByEnsemble(outsiders, write)) ?? [outsiders.map(({ name }) => name)];
  return [sameEnsemble, ...rest].sort((a, b) => b.length - a.length);
}
