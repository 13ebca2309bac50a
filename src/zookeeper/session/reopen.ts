/** Resumes a session whose connection was lost. */
import { pause } from '../../runtime/async/pause.js';
import {
  RETRY_DELAY_MS,
  FIRST_ATTEMPT_TIMEOUT_MS,
  maxAttemptTimeoutMs,
  attemptConnection,
  unreachableError,
} from './attempts.js';
import type { Client, EndReason, OpenClient } from '../client.js';
import type { SessionOptions } from '../port.js';
import type { ServerDiagnosis } from './probe-server.js';
import { refreshOptions } from './refresh.js';
import type { ReopenRequest } from './session-connection.js';

/** Pauses grow with the outage, but leave a session time to be resumed when the servers are back. */
const pauseMs = (waitedMs: number, timeoutMs: number): number =>
  Math.max(RETRY_DELAY_MS, Math.min(waitedMs / 20, timeoutMs / 10));

/** A server that has been converted to TLS serves, too, and will never take this session. */
const isServing = ({ serves, problem }: ServerDiagnosis): boolean => serves === 'yes' || problem === 'tls-only';

/**
 * Tries until it succeeds or the session has ended. A session outlasts any time without a quorum. But it has expired if
 * the servers have served for its whole timeout without taking it: those of a recreated ensemble never say so, and only
 * close the connection, because the session has seen a later zxid than they have.
 */
export async function reopen(
  open: OpenClient,
  options: SessionOptions,
  { pass, timeoutMs, over, remember }: ReopenRequest,
): Promise<Client | EndReason> {
  const longestMs = maxAttemptTimeoutMs({ sessionTimeoutMs: timeoutMs });
  const startedAt = performance.now();
  let tryMs = Math.min(FIRST_ATTEMPT_TIMEOUT_MS, longestMs);
  let servingSince: number | undefined;
  let reported: string | undefined;
  const isOver = (): boolean => over.aborted;
  while (!isOver()) {
    const current = await refreshOptions(options);
    for (const { scheme, credential } of current.auth ?? []) remember(scheme, credential);
    const { client, isTried, verdicts } = await attemptConnection(
      open,
      { ...current, sessionTimeoutMs: timeoutMs, signal: over },
      { timeMs: tryMs, waitedMs: performance.now() - startedAt, pass },
    );
    // ClickHouse Keeper grants a new session instead, which has neither the ephemeral nodes nor the watches.
    if (typeof client === 'object' && client.pass.id !== pass.id) {
      void client.end();
      return 'session-expired';
    }
    if (client !== undefined) return client;
    const now = performance.now();
    servingSince = [...verdicts.values()].some(isServing) ? (servingSince ?? now) : undefined;
    if (now - (servingSince ?? now) > timeoutMs) return 'session-expired';
    const { message } = unreachableError(options.servers, verdicts);
    if (now - startedAt > timeoutMs / 2 && message !== reported && !isOver()) options.onOutage?.((reported = message));
    if (isTried) tryMs = Math.min(tryMs * 2, longestMs);
    await pause(pauseMs(now - startedAt, timeoutMs), over);
  }
  return 'closed';
}
