/**
 * Lets a process change containers only while it holds its lease. ZooKeeper rejects the writes of an expired session,
 * but an engine knows nothing about sessions. So the lease is checked before each change.
 * A process that is suspended between the check and its request can still make that one change.
 */
import { guardChanges, type Engine } from '../../../engine/index.js';
import { hasCode, hasReason, isInterruption, mayBeDone, messageOf, type ZkdError } from '../../../errors.js';
import { ignoreError } from '../../../runtime/ignore-error.js';
import type { ZooKeeperSession } from '../../../zookeeper/index.js';
import type { LeaderLease } from './leader-lease.js';
import { isUnanswered, LeaseCheck, type LeaseCheckOptions } from './lease-check.js';

export interface Clients {
  readonly engine: Engine;
  readonly session: ZooKeeperSession;
}

/** Returns sentences about the containers and files that some work has left behind. It must not use ZooKeeper. */
type DescribeState = () => Promise<readonly string[]>;

/** The check of the lease for each engine that is bound to one. */
const leaseChecks = new WeakMap<Engine, LeaseCheck>();

/**
 * Returns an engine and a session that wait while ZooKeeper does not respond. The engine's changes reject with the
 * reason `lease-lost` unless ZooKeeper confirms the lease. After the first such rejection, it makes no change at all.
 * The work then ends as if zkd had been killed, and the next holder of the lease completes it.
 */
export function bindToLease({ engine, session }: Clients, { path }: LeaderLease, options: LeaseCheckOptions): Clients {
  const check = new LeaseCheck(session, path, options);
  const bound = guardChanges(engine, () => check.confirm());
  leaseChecks.set(bound, check);
  return { engine: bound, session: repeatAfterDelay(session, check) };
}

/** Returns a session that repeats an unanswered request once the lease is confirmed, unless it may have had effect. */
function repeatAfterDelay(session: ZooKeeperSession, check: LeaseCheck): ZooKeeperSession {
  const repeat = async (error: unknown, send: () => unknown): Promise<unknown> => {
    if (!isUnanswered(error) || mayBeDone(error)) throw error;
    check.recordDelay();
    await check.confirm();
    return send();
  };
  return new Proxy(session, {
    get(target, name): unknown {
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function') return member;
      return (...args: unknown[]): unknown => {
        const send = (): unknown => Reflect.apply(member, target, args);
        const result = send();
        return result instanceof Promise ? result.catch((error: unknown) => repeat(error, send)) : result;
      };
    },
  });
}

/** Runs a wait, and starts it again if it has failed after ZooKeeper has used up some of its time. */
export async function waitAgainIfDelayed(engine: Engine, wait: () => Promise<void>): Promise<void> {
  const check = leaseChecks.get(engine);
  const earlierDelays = check?.delayCount;
  try {
    await wait();
  } catch (error) {
    if (!hasCode(error, 'timeout', 'negative') || check?.delayCount === earlierDelays) throw error;
    await waitAgainIfDelayed(engine, wait);
  }
}

/**
 * Runs `work`. If it fails and `engine` is bound to a lease that is lost, rejects with the reason `lease-lost` instead,
 * which prevents rollbacks. The original error is dropped, because a suspension or the next holder may be its cause.
 * The result of `describeState` is added to the message.
 */
export async function runUnderLease<T>(
  engine: Engine,
  work: () => Promise<T>,
  describeState?: DescribeState,
): Promise<T> {
  try {
    return await work();
  } catch (error) {
    const loss = await findLoss(engine, error);
    if (!loss) throw error;
    throw describeState ? await withState(loss, describeState) : loss;
  }
}

async function findLoss(engine: Engine, error: unknown): Promise<ZkdError | undefined> {
  if (hasReason(error, 'lease-lost')) return error as ZkdError;
  const check = leaseChecks.get(engine);
  if (!isInterruption(error)) await check?.confirm().catch(ignoreError('The check keeps the loss'));
  return check?.loss;
}

async function withState(loss: ZkdError, describeState: DescribeState): Promise<ZkdError> {
  const lines = await describeState().catch((error: unknown) => [
    `The state of the containers is unknown: ${messageOf(error)}`,
  ]);
  return loss.with({ message: [loss.message, ...lines].join('\n  ') });
}
