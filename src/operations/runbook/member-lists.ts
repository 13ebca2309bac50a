/** Warns about server.N lines with which the servers may not find each other after the recovery. */
import {
  compareMemberLists,
  describeWrongLines,
  hasDifferentLines,
  readNetworkView,
  suggestCorrection,
} from '../../servers/member-lists/index.js';
import type { Survey } from './survey.js';

/** These are only warnings, because the script repeats these checks, and must still finish. */
export async function findWrongMemberLines({ servers }: Survey): Promise<string[]> {
  const lists = servers.flatMap(({ address, access, runtime, copy }) => {
    const hosts = [address.host, address.name ?? [], runtime?.container?.hostNames ?? []].flat();
    return copy ? { ...copy, id: copy.myId, hosts, access } : [];
  });
  if (!hasDifferentLines(lists)) return [];
  const withNetworks = await Promise.all(
    lists.map(async (list) => ({ ...list, network: await readNetworkView(list.access, list.members) })),
  );
  const consequence = 'The servers may not form a quorum after the recovery, so correct that first';
  return compareMemberLists(withNetworks).flatMap(({ correction }) =>
    correction ? [describeWrongLines(correction), consequence, suggestCorrection(correction)].join('. ') : [],
  );
}
