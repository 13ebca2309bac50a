/** Logs in with Kerberos on a new connection, before its session uses it. The code for that is loaded on first use. */
import { ZkdError } from '../../errors.js';
import type { Client } from '../client.js';
import type { SessionOptions } from '../port.js';
import { DEFAULT_TIMEOUT_MS } from './attempts.js';

/** The time that the start of the helper and a nearby KDC may need on a busy machine. */
const MIN_KDC_TIMEOUT_MS = 2000;

/**
 * Returns whether the client can be used, which is always so without Kerberos. False means that the connection was lost
 * or the signal has aborted. Rejects if the login has failed.
 */
export async function logInWithKerberos(client: Client, options: SessionOptions): Promise<boolean> {
  const { auth = [], timeoutMs = DEFAULT_TIMEOUT_MS, origin, signal } = options;
  const login = auth.find(({ kerberos }) => kerberos !== undefined)?.kerberos;
  if (login === undefined) return true;
  if (!client.withSaslChannel)
    throw new ZkdError('usage', 'ZKD_CLIENT=zookeeper does not support Kerberos: unset ZKD_CLIENT');
  // The client cannot send heartbeats during the login, so the ticket has to arrive well within the session timeout.
  const kdcTimeoutMs = Math.min(timeoutMs, Math.max(client.timeoutMs / 2, MIN_KDC_TIMEOUT_MS));
  return client.withSaslChannel(async (channel) => {
    const { logIn } = await import('../kerberos/login.js');
    return logIn(channel, login, { kdcTimeoutMs, flagPrefix: origin?.flagPrefix ?? '', signal });
  });
}
