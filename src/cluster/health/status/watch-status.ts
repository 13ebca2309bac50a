/**
 * `status --watch`: reads the status repeatedly and reports changes. Continues if the engine or the tunnel is
 * temporarily unavailable.
 */
import { hasReason, ZkdError } from '../../../errors.js';
import { unlessAborted } from '../../../runtime/process/interruption.js';
import { formatDurationMs } from '../../../runtime/text/quantities.js';
import { systemClock, type Clock } from '../../../runtime/async/retry-until.js';
import { type StatusCheck, type StatusResult } from './status.js';

/** The result of one check. */
export type StatusUpdate<Status extends StatusResult = StatusResult> =
  | {
      readonly kind: 'status';
      readonly status: Status;
      /** Whether this is the first status, or anything other than the counters has changed. */
      readonly isNew: boolean;
    }
  /** The engine has stopped responding. This is reported once. */
  | { readonly kind: 'lost'; readonly error: ZkdError }
  /** The engine responds again. A status update follows. */
  | { readonly kind: 'back' };

export interface WatchOptions {
  /** The time between the end of one check and the start of the next. */
  readonly intervalMs: number;
  /** Ends the watch, which then rejects with the signal's reason. */
  readonly signal: AbortSignal;
  /** Ends the watch without an error, because nobody reads the output any more. */
  readonly until: AbortSignal;
  /** The time after which a check counts as failed and the engine as unavailable. The default is 30 seconds. */
  readonly checkTimeoutMs?: number;
  readonly clock?: Clock;
}

const CHECK_TIMEOUT_MS = 30_000;

/**
 * Yields an update after each check. Ends when `until` aborts. Rejects with the reason of `signal`, with `not-found`
 * when nothing is left of the ensemble, and with the error of the first check if that check fails. An ensemble of which
 * only the data volumes are left still exists, because `up` can use these volumes again.
 */
export async function* watchStatus<Check extends StatusCheck>(
  checkOnce: (after?: StatusCheck['view'], isRepeated?: boolean) => Promise<Check>,
  options: WatchOptions,
): AsyncGenerator<StatusUpdate<Check['status']>, void, undefined> {
  const { intervalMs, signal, until, checkTimeoutMs = CHECK_TIMEOUT_MS, clock = systemClock } = options;
  const stopSignal = AbortSignal.any([signal, until]);
  let last: string | undefined;
  let isLost = false;
  let check: Check | undefined;
  // The first state and every changed state are verified with writes. In between, nothing is written.
  const poll = async (): Promise<Check> => {
    if (!check) return checkOnce();
    const readOnlyCheck = await checkOnce(check.view);
    const isUnchanged = JSON.stringify(withoutCounters(readOnlyCheck.status)) === last;
    return isUnchanged ? readOnlyCheck : checkOnce(undefined, true);
  };
  try {
    for (;;) {
      try {
        check = await withTimeout(poll(), checkTimeoutMs, stopSignal);
        const { status } = check;
        if (isLost) yield { kind: 'back' };
        isLost = false;
        const serialized = JSON.stringify(withoutCounters(status));
        yield { kind: 'status', status, isNew: serialized !== last };
        last = serialized;
      } catch (error) {
        if (last === undefined || !isTemporary(error)) throw error;
        if (!isLost) yield { kind: 'lost', error };
        isLost = true;
      }
      await clock.sleep(intervalMs, stopSignal);
    }
  } catch (error) {
    if (until.aborted && !signal.aborted) return;
    throw error;
  }
}

/**
 * Adds a timeout to a check, because an engine that hangs would otherwise block the watch without any message. On a
 * timeout, rejects with `engine-unavailable`.
 */
async function withTimeout<T>(work: Promise<T>, timeoutMs: number, stopSignal: AbortSignal): Promise<T> {
  const { promise: timeout, reject } = Promise.withResolvers<never>();
  const message = `The engine has not responded for ${formatDurationMs(timeoutMs)}`;
  const expire = (): void =>
    reject(new ZkdError('engine-unavailable', message, { details: { reason: 'unreachable' } }));
  using stack = new DisposableStack();
  stack.adopt(setTimeout(expire, timeoutMs), clearTimeout);
  return await unlessAborted(Promise.race([work, timeout]), stopSignal);
}

/** Fields that change constantly in a busy ensemble and do not count as a change. */
const COUNTERS: readonly string[] = ['zxid', 'lag', 'connections', 'latencyMs', 'outstanding'];

const withoutCounters = (status: StatusResult): object => ({
  ...status,
  cluster: {
    ...status.cluster,
    members: status.cluster.members.map((member) =>
      Object.fromEntries(Object.entries(member).filter(([key]) => !COUNTERS.includes(key))),
    ),
  },
});

/** Returns whether an error is temporary. An engine that is shutting down may report arbitrary errors. */
function isTemporary(error: unknown): error is ZkdError {
  return (
    error instanceof ZkdError && (error.code === 'engine-unavailable' || hasReason(error, 'other', 'tunnel-failed'))
  );
}
