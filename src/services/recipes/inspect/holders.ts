/** Reads the current lock holders without reading the waiters, so that long queues can be watched cheaply. */
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { ElectionState, LockState, QueuedNode } from './contender.js';
import { inspectElection, inspectLock } from './inspect.js';
import { groupByFamily } from './layouts.js';
import { parseLookalike } from './lookalikes.js';
import { MINIMUM_HOLD_NODE } from './minimum-hold-node.js';
import { buildQueueWithPossibleHolders } from './queue.js';
import { readNodes, repeatWhileChanging } from './read-lock-znodes.js';
import { electionStateOf, lockStateOf } from './states.js';
import type { Topic } from './family-queues.js';

type State = LockState<QueuedNode> | ElectionState<QueuedNode>;

/**
 * Returns the holders of a lock, or the leader of an election. Rejects with `not-found` as `inspectLock` does. If they
 * change too quickly to be read, it calls `onChanging`, and returns none.
 */
export async function readHolders(
  session: ZooKeeperSession,
  path: string,
  topic: Topic,
  onChanging?: () => void,
): Promise<readonly QueuedNode[]> {
  const state = await repeatWhileChanging(
    () => readState(session, path, topic),
    (found) => found?.changing === true,
  );
  if (!state) return [];
  if (state.changing) onChanging?.();
  if ('holders' in state) return state.holders;
  return state.leader ? [state.leader] : [];
}

async function readState(session: ZooKeeperSession, path: string, topic: Topic): Promise<State | undefined> {
  const [{ children }, stat] = await Promise.all([session.children(path), session.exists(path)]);
  const { groups, others } = groupByFamily(children);
  const mayBeSemaphore = children.includes('leases') || groups.has('kazoo-lease');
  const hasMinimumHold = children.includes(MINIMUM_HOLD_NODE);
  if (mayBeSemaphore || hasMinimumHold || groups.size === 0 || others.some(parseLookalike)) {
    const inspect = topic === 'lock' ? inspectLock : inspectElection;
    return (await inspect(session, path)).state;
  }
  const entries = Array.from(groups.values(), buildQueueWithPossibleHolders).flat();
  const holderNames = entries.filter(({ position }) => position === 0).map(({ contender }) => contender.name);
  const { nodes, vanished } = await readNodes(session, path, holderNames);
  if (stat === null) return undefined;
  const znodes = {
    path,
    node: { path, stat, data: null },
    children: nodes,
    semaphore: null,
    kazooQueue: null,
    vanished,
    nowMs: Date.now(),
  };
  const stateOf = topic === 'lock' ? lockStateOf : electionStateOf;
  return stateOf(znodes)?.state;
}
