/** Lists the older data on unused volumes, if the data of the servers has begun lately. It loads no tree. */
import { ignoreError } from '../../../runtime/ignore-error.js';
import { listOlderFolders } from '../../data/index.js';
import type { Facts, NewData } from '../facts.js';
import { listOldestTransactions } from '../first-transactions.js';
import { isAvailable, labelOf } from '../members.js';
import { listDataSets } from '../missing-data.js';
import { hasSyncedWithOldMember } from '../new-members.js';
import { findLostLogs } from '../replaced-logs.js';
import type { ServerFacts } from '../server-facts.js';
import type { LiveTree } from './live-tree.js';

const NEW_DATA_MS = 24 * 3_600_000;

const findFirstStart = ({ processFacts }: ServerFacts): number =>
  Math.min(...(processFacts?.folderTimes.values() ?? []));

/** Returns when the first server began with its current folders. It is known only for containers of the user. */
export function findDataStart({ servers }: Facts): number | undefined {
  const available = servers.filter(isAvailable);
  const areOwnContainers = available.every(({ runtime }) => runtime?.container && runtime.ensemble === undefined);
  const startMs = Math.min(...available.map(findFirstStart));
  return areOwnContainers && Number.isFinite(startMs) ? startMs : undefined;
}

export async function examineNewData(
  facts: Facts,
  { sinceMs, isLossReported }: { readonly sinceMs: number; readonly isLossReported: boolean },
  { queryEngine }: Pick<LiveTree, 'queryEngine'>,
): Promise<NewData | undefined> {
  const isNew = isLossReported || facts.nowMs - sinceMs < NEW_DATA_MS;
  // Lost logs have their own candidates.
  if (!isNew || hasOlderHistory(facts, sinceMs) || findLostLogs(facts)) return undefined;
  const folders = await queryEngine((engine) =>
    listOlderFolders(engine, facts.servers.map(labelOf), sinceMs).catch(ignoreError('No candidate is named')),
  );
  const sets = listDataSets(folders ?? []);
  // The snapshots of all members are paired with the same logs.
  const candidates = sets.filter((set) => !set.logs || sets.find(({ logs }) => logs === set.logs) === set);
  return candidates.length > 0 ? { sinceMs, candidates } : undefined;
}

/** Returns whether the data was copied into the current folders, by the user or by an earlier member. */
function hasOlderHistory({ servers }: Facts, sinceMs: number): boolean {
  if (listOldestTransactions(servers).some(({ timeMs }) => timeMs < sinceMs)) return true;
  const voters = servers.filter(({ isVoter }) => isVoter);
  return hasSyncedWithOldMember(voters.map((server) => ({ server, startedAtMs: findFirstStart(server) })));
}
