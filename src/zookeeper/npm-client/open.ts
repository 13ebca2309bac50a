/**
 * Makes single attempts to connect with the npm package `zookeeper`. This is the only file that imports the package.
 * Each attempt needs a new library instance, because starting an instance twice aborts the process, and the library's
 * own reconnect is not usable (see `client.ts`).
 */
import { ZkdError, messageOf } from '../../errors.js';
import { currentTimestamp } from '../../runtime/timestamp.js';
import type { OpenClient } from '../client.js';
import { NpmClient } from './client.js';
import type { NativeClientClass } from './library.js';
import type { ProtocolSession } from './protocol-session.js';

const SESSION_TIMEOUT_MS = 10_000;
/** With a shorter session timeout the library never connects. */
const MIN_SESSION_TIMEOUT_MS = 1000;
/** By default the library gives up a session after 10 partial reads, but a large reply needs more. */
const MAX_PARTIAL_READS = 2 ** 31 - 1;

const AUTH_FAILED = -113;
/** The library's `state` while connected. */
const CONNECTED = 3;

let loading: Promise<NativeClientClass> | undefined;

async function loadClient(): Promise<NativeClientClass> {
  try {
    // Keep the promise even if it fails: after a failed import, a second one may return a partially loaded library.
    loading ??= import('zookeeper').then((library) => library.default as NativeClientClass);
    return await loading;
  } catch (error) {
    throw new ZkdError(
      'failure',
      `ZKD_CLIENT=zookeeper requires the npm package "zookeeper": ${messageOf(error).split('\n', 1).join('')}`,
      {
        cause: error,
        details: { reason: 'unsupported' },
        suggestions: [
          'In a clone of zkd, run: npm install --no-save --save-dev zookeeper',
          'Next to a global zkd, run: npm install --global --prefix ~/.local --allow-scripts=zookeeper zookeeper',
          'Or unset ZKD_CLIENT',
        ],
      },
    );
  }
}

export const makeOpenClient =
  (protocol: ProtocolSession): OpenClient =>
  async (addresses, { chroot = '', sessionTimeoutMs = SESSION_TIMEOUT_MS, resumeToken, tls }, signal) => {
    if (tls) throw new ZkdError('usage', 'ZKD_CLIENT=zookeeper does not support TLS: unset ZKD_CLIENT');
    const Client = await loadClient();
    if (signal.aborted || addresses.length === 0) return undefined;
    return await new Promise((resolve) => {
      const requestedAt = currentTimestamp();
      const client = new Client({
        // The library takes everything after the last colon as the port, so IPv6 addresses need no brackets.
        connect: `${addresses.map(({ host, port }) => `${host}:${port}`).join()}${chroot}`,
        timeout: Math.max(Math.ceil(sessionTimeoutMs), MIN_SESSION_TIMEOUT_MS),
        debug_level: 0,
        response_counter_limit: MAX_PARTIAL_READS,
        ...(resumeToken && { client_id: resumeToken.id, client_password: resumeToken.password.toString() }),
      });
      const giveUp = (): void => {
        // The connection is established and its event will follow. Closing the client now would end the session.
        if (client.native.state === CONNECTED) return;
        client.removeAllListeners();
        client.close();
        resolve(undefined);
      };
      // Settle outside of the library's callbacks, in which no requests may be sent.
      const settle = (outcome: () => Awaited<ReturnType<OpenClient>>): void => {
        signal.removeEventListener('abort', giveUp);
        client.removeAllListeners();
        const settled = outcome();
        setImmediate(() => resolve(settled));
      };
      signal.addEventListener('abort', giveUp, { once: true });
      client.on('connect', () => settle(() => new NpmClient(client, requestedAt, protocol)));
      client.on('close', (_client, code) =>
        settle(() => resumeToken && (code === AUTH_FAILED ? 'auth-failed' : 'session-expired')),
      );
      client.init({});
    });
  };
