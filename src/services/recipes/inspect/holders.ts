/** Reads the current lock holders without reading the waiters, so that long queues can be watched cheaply. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { QueuedNode } from './contender.js';
import { inspectElection, inspectLock } from './inspect.js';
import { groupByFamily } from './layouts.js';
import { buildQueueWithPossibleHolders } from './queue.js';
import { readNodes } from './read-snapshot.js';
import { electionStateOf, lockStateOf, type Topic } from './states.js';

/** Returns the holders of a lock, or the leader of an election. Rejects with `not-found` as `inspectLock` does. */
export async function readHolders(
  session: ZooKeeperSession,
  path: string,
  topic: Topic,
): Promise<readonly QueuedNode[]> {
  const [{ children }, stat] = await Promise.all([session.children(path), session.exists(path)]);
  const { groups } = groupByFamily(children);
  if (children.includes('leases') || groups.size === 0 || groups.has('kazoo-lease'))
    return readFromFullState(session, path, topic);
  const entries = Array.from(groups.values(), buildQueueWithPossibleHolders).flat();
  const holderNames = entries.filter(({ position }) => position === 0).map(({ contender }) => contender.name);
  const nodes = await readNodes(session, path, holderNames);
  if (stat === null) return [];
  const snapshot = {
    path,
    node: { path, stat, data: null },
    children: nodes,
    semaphore: null,
    kazooQueue: [],
    nowMs: Date.now(),
  };
  if (topic === 'lock') return lockStateOf(snapshot)?.state.holders ?? [];
  const leader = electionStateOf(snapshot)?.state.leader;
  return leader ? [leader] : [];
}

async function readFromFullState(
  session: ZooKeeperSession,
  path: string,
  topic: Topic,
): Promise<readonly QueuedNode[]> {
  if (topic === 'lock') return (await inspectLock(session, path)).state.holders;
  const { leader } = (await inspectElection(session, path)).state;
  return leader ? [leader] : [];
}
