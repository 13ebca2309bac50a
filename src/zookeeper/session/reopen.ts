/** Resumes a session whose connection was lost. */
import { isUnavailable } from '../../errors.js';
import { pause } from '../../runtime/async/pause.js';
import {
  RETRY_DELAY_MS,
  FIRST_ATTEMPT_TIMEOUT_MS,
  maxAttemptTimeoutMs,
  attemptConnection,
  unreachableError,
} from './attempts.js';
import type { Client, EndReason, OpenClient } from '../client.js';
import { LoginError } from '../errors.js';
import type { SessionOptions } from '../port.js';
import { logInWithKerberos } from './kerberos-login.js';
import type { ServerDiagnosis } from './probe-server.js';
import { refreshOptions } from './refresh.js';
import type { ReopenRequest } from './session-connection.js';

/** The delay before the next login while no KDC is available. */
const LOGIN_RETRY_DELAY_MS = 1000;

/** Returns the delay before the next attempt. It grows with the outage, but stays well below the session timeout. */
const retryDelayMs = (waitedMs: number, timeoutMs: number): number =>
  Math.max(RETRY_DELAY_MS, Math.min(waitedMs / 20, timeoutMs / 10));

/**
 * Whether a server serves requests. A server that now requires TLS counts, although it will not accept this session.
 */
const isServing = ({ serves, problem }: ServerDiagnosis): boolean => serves === 'yes' || problem === 'tls-only';

/**
 * Reconnects until that succeeds or the session has ended. A session survives any period without a quorum. But it is
 * considered expired if the servers have served requests for a whole session timeout without accepting it. That rule is
 * needed for a recreated ensemble, whose servers never report the expiry. They only close the connection, because the
 * session has seen a later zxid than they have.
 */
export async function reopen(
  open: OpenClient,
  options: SessionOptions,
  { resumeToken, timeoutMs, signal, addCredential, onLoginFailure }: ReopenRequest,
): Promise<Client | EndReason> {
  const maxAttemptMs = maxAttemptTimeoutMs({ sessionTimeoutMs: timeoutMs });
  const startedAt = performance.now();
  let attemptMs = Math.min(FIRST_ATTEMPT_TIMEOUT_MS, maxAttemptMs);
  let servingSince: number | undefined;
  let reportedMessage: string | undefined;
  const isAborted = (): boolean => signal.aborted;
  const reportOutage = (message: string): void => {
    if (message === reportedMessage || isAborted()) return;
    reportedMessage = message;
    options.onOutage?.(message);
  };
  while (!isAborted()) {
    const current = await refreshOptions(options);
    for (const { scheme, credential, kerberos } of current.auth ?? []) if (!kerberos) addCredential(scheme, credential);
    const { client, mayNeedMoreTime, diagnoses } = await attemptConnection(
      open,
      { ...current, sessionTimeoutMs: timeoutMs, signal },
      { timeMs: attemptMs, waitedMs: performance.now() - startedAt, resumeToken },
    );
    // ClickHouse Keeper grants a new session instead of resuming the old one, so the ephemeral nodes and watches are
    // lost.
    if (typeof client === 'object' && client.resumeToken.id !== resumeToken.id) {
      void client.end();
      return 'session-expired';
    }
    if (typeof client === 'string') return client;
    if (client !== undefined) {
      const login = await logInAgain(client, { ...current, signal });
      if (login === true) return client;
      // The next attempt resumes the session again, which keeps it alive while the KDC is unavailable.
      client.drop();
      servingSince = undefined;
      if (login !== false && !isUnavailable(login)) {
        onLoginFailure(login);
        return 'auth-failed';
      }
      if (login !== false) reportOutage(login.message);
      await pause(Math.min(LOGIN_RETRY_DELAY_MS, timeoutMs / 10), signal);
      continue;
    }
    const now = performance.now();
    servingSince = [...diagnoses.values()].some(isServing) ? (servingSince ?? now) : undefined;
    if (now - (servingSince ?? now) > timeoutMs) return 'session-expired';
    const { message } = unreachableError(options, diagnoses);
    if (now - startedAt > timeoutMs / 2) reportOutage(message);
    if (mayNeedMoreTime) attemptMs = Math.min(attemptMs * 2, maxAttemptMs);
    await pause(retryDelayMs(now - startedAt, timeoutMs), signal);
  }
  return 'closed';
}

/** Returns whether the client is ready for use, or why its login has failed. */
async function logInAgain(client: Client, options: SessionOptions): Promise<boolean | LoginError> {
  try {
    return await logInWithKerberos(client, options);
  } catch (error) {
    if (error instanceof LoginError) return error;
    throw error;
  }
}
