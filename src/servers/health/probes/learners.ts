/** Compares a leader's learners, which are its followers and observers, with its list of members. Pure. */
import type { ServerList } from '../../../zookeeper/index.js';

/** A server's counts of the learners that it sends transactions to. */
export interface LearnerCounts {
  /** The number of followers, including non-voting ones. */
  readonly followers: number;
  /** The number of followers whose ids are not those of voting members. */
  readonly nonVotingFollowers: number;
  /** The number of observers. Followers can have observers too, if `observerMasterPort` is set. */
  readonly observers: number;
}

/**
 * Reads the counts from a response to `mntr`, or returns undefined if it has none. `zk_learners` is ignored, because it
 * includes connections that have not identified themselves.
 */
export function readLearnerCounts(monitor: ReadonlyMap<string, string>): LearnerCounts | undefined {
  // ClickHouse Keeper, whose versions start with "v", counts its observers as followers, and serves only members.
  if (monitor.get('zk_version')?.startsWith('v')) return undefined;
  const countOf = (key: string): number => Number(monitor.get(`zk_synced_${key}`)) || 0;
  const counts = {
    followers: countOf('followers'),
    nonVotingFollowers: countOf('non_voting_followers'),
    observers: countOf('observers'),
  };
  return monitor.has('zk_synced_followers') || counts.observers > 0 ? counts : undefined;
}

/**
 * Returns how many learners the leader's list of servers does not account for. This is a lower bound, because ZooKeeper
 * reports only totals, not ids. If a member is down, an unlisted observer or a copy of a member can make up for it in
 * the total.
 */
export function countUnlisted(counts: readonly (LearnerCounts | undefined)[], servers: ServerList): number {
  const total = (key: keyof LearnerCounts): number =>
    counts.reduce((sum, serverCounts) => sum + (serverCounts?.[key] ?? 0), 0);
  const listedObservers = [...servers.values()].filter(({ role }) => role === 'observer').length;
  const listedFollowers = servers.size - listedObservers - 1;
  const followers = Math.max(total('nonVotingFollowers'), total('followers') - listedFollowers);
  const observers = Math.max(0, total('observers') - listedObservers);
  return followers + observers;
}
