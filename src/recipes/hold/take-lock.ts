/** Waits for a lock, even through outages of ZooKeeper, and reports whom it is waiting for. */
import type { ConnectedSession } from '../../connection/index.js';
import { hasCode, hasReason, messageOf, ZkdError } from '../../errors.js';
import { retryDuringOutage } from '../../runtime/async/retry-during-outage.js';
import { unlessAborted } from '../../runtime/process/interruption.js';
import { declareSelf } from '../../sessions/index.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import type { MinimumHold } from '../inspect/contender.js';
import { describeHolder } from '../inspect/describe-holder.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { acquire, type Acquired } from './acquire.js';
import type { ContenderKind } from './contender-kind.js';
import { holdRules } from './hold-rules.js';
import { lockReportFields, type HolderContext, type LockGrant } from './holder.js';
import { awaitMinimumHold } from './minimum-hold.js';
import { checkOneEnsemble } from './one-ensemble.js';
import { findOtherPermits } from './other-permits.js';
import type { Wait } from './queueing.js';
import { ignoreError } from '../../runtime/ignore-error.js';

const HEARTBEAT_MS = 30_000;

export interface LockRequest {
  readonly path: string;
  readonly contender: ContenderKind;
  /** How long to wait for the lock, or null for no limit. */
  readonly waitMs: number | null;
  readonly graceMs?: number | undefined;
}

/**
 * Waits for the lock and returns it. If the session expires meanwhile, a new session rejoins the queue at the end. A
 * signal cancels the wait at once. If the servers are unavailable then, the contender's node expires with the session.
 */
export function takeLock(holder: HolderContext, request: LockRequest): Promise<LockGrant> {
  const { path, contender, waitMs } = request;
  const signal = holder.interruption();
  const waitUntil = waitMs === null ? null : performance.now() + waitMs;
  const leftMs = (): number | null => waitUntil && Math.max(0, waitUntil - performance.now());
  holder.report.failureFields = { path, node: null, acquiredMs: null, heldMs: 0, token: null };
  const isOutage = (error: unknown): boolean =>
    hasCode(error, 'zookeeper-unavailable') && holder.sessions.hasConnected && leftMs() !== 0;
  const onOutage = (error: unknown): void =>
    holder.warn(
      hasReason(error, 'session-expired')
        ? 'The session expired while waiting: rejoining the queue at the end'
        : `Waiting for ZooKeeper to respond before rejoining the queue: ${messageOf(error)}`,
    );
  const onWait = ({ until }: MinimumHold): void =>
    holder.info(`Waiting for "${path}": held until ${until} because of --at-least in the last run`);
  const taking = retryDuringOutage({ signal, isOutage, onOutage }, async (recovered) => {
    const connected = await holder.connect();
    recovered();
    const { queuedAt, ...grant } = await acquireIn(holder, connected, { ...request, waitMs: leftMs() });
    if (contender.kind === 'mutex')
      await awaitMinimumHold(grant.session, { acquired: grant.acquired, queuedAt, waitUntil, signal, onWait });
    return grant;
  });
  return unlessAborted(taking, signal);
}

async function acquireIn(
  holder: HolderContext,
  { session, connection }: ConnectedSession,
  { path, contender, waitMs, graceMs }: LockRequest,
): Promise<LockGrant & { readonly queuedAt: number }> {
  let queuedAt: number | undefined;
  const waiting = tellOfWait(holder, session, path, { hasTime: waitMs !== 0, isElection: contender.kind === 'latch' });
  const over = new AbortController();
  // Check the grace period while queueing, so that an invalid one is reported before a long wait.
  const readTicks = () => connection.readTicks(holder.interruption());
  const { timeoutMs: sessionMs, connectedAt } = session;
  const ruled = readTicks().then((ticks) => holdRules({ sessionMs, connectedAt, ...ticks, graceMs }));
  ruled.catch((error: unknown) => over.abort(error));
  const asked = new AbortController();
  const demandOneEnsemble = checkOneEnsemble(connection, asked.signal);
  try {
    const acquiring = acquire(session, {
      path,
      contender,
      data: declareSelf(holder.env, contender.kind === 'semaphore' ? contender.permits : undefined),
      waitMs,
      signal: AbortSignal.any([holder.interruption(), over.signal]),
      onWait(wait) {
        queuedAt ??= performance.now();
        waiting.onWait(wait);
      },
    });
    const [acquired, rules] = await Promise.all([acquiring, ruled]);
    await demandOneEnsemble(session, acquired);
    holder.report.failureFields = { ...lockReportFields(acquired), heldMs: 0, token: null };
    if (contender.kind === 'semaphore') await comparePermits(holder, session, acquired, contender.permits);
    return { session, acquired, rules, readTicks, queuedAt: queuedAt ?? performance.now() };
  } catch (error) {
    if (hasReason(error, 'held')) throw await waiting.withHolder(error as ZkdError);
    throw await connection.explain(error, session);
  } finally {
    waiting.stop();
    asked.abort();
  }
}

async function comparePermits(
  holder: HolderContext,
  session: ZooKeeperSession,
  { path, node }: Acquired,
  permits: number,
): Promise<void> {
  const other = await findOtherPermits(session, node, permits).catch(
    ignoreError('The permits of other holders are only needed for a warning'),
  );
  if (other !== undefined)
    holder.warn(
      `Another holder of "${path}" uses --permits ${other}, not ${permits}: up to ${Math.max(other, permits)} can hold it at once`,
    );
}

/** Reports the lock holder once, and then periodically the number of contenders ahead. */
function tellOfWait(
  holder: HolderContext,
  session: ZooKeeperSession,
  path: string,
  { hasTime, isElection }: { readonly hasTime: boolean; readonly isElection: boolean },
) {
  let last: Wait | undefined;
  let described: Promise<string> | undefined;
  let isOver = false;
  const signal = holder.interruption();
  const heartbeat = setInterval(() => {
    const ahead = session.state === 'connected' ? last?.before.length : undefined;
    const why = ahead === undefined ? 'ZooKeeper is not responding' : `${ahead} ahead in the queue`;
    holder.info(`Still waiting for "${path}": ${why}`);
  }, HEARTBEAT_MS);
  return {
    onWait: (wait: Wait): void => {
      const isFirst = last === undefined;
      last = wait;
      if (!isFirst) return;
      described = describeHolder(session, wait.holder).catch(
        ignoreError('The holder is only described in messages', { fallback: 'another process' }),
      );
      void described.then((who) => {
        // The wait may have ended while the holder's description was being read.
        if (hasTime && !isOver && !signal.aborted)
          holder.info(`Waiting for "${path}": held by ${who}, ${wait.before.length} ahead in the queue`);
      });
    },
    withHolder: async (error: ZkdError): Promise<ZkdError> => {
      const who = await described;
      if (who === undefined) return error;
      return new ZkdError(error.code, `"${path}" is held by ${who}${hasTime ? ', and the wait timed out' : ''}`, {
        cause: error.cause,
        details: { ...error.details, path },
        suggestions: [cmd`zkd ${isElection ? 'leader' : 'lock'} inspect ${path}`],
      });
    },
    stop: () => {
      isOver = true;
      clearInterval(heartbeat);
    },
  };
}
