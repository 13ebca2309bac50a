/** Lets sessions survive a rotation of the keys with which they were opened. */
import { sharesServer, type TlsOptions } from '../../zookeeper/index.js';
import type { Access } from './connection.js';
import { ignoreError } from '../../runtime/ignore-error.js';

/** The shortest time between two reads during an outage. */
const MIN_READ_INTERVAL_MS = 1000;

/**
 * Returns connection options that read the TLS keys again whenever a session reconnects. A key rotation restarts every
 * member before the old keys stop working, so the new keys usually arrive in time. Reconnecting never waits for the
 * read, so that a slow engine cannot make the session expire.
 */
export function withRenewedKeys(access: Access, read: () => Promise<Access>): Access {
  let tls: TlsOptions | undefined = access.tls;
  let nextReadAt = 0;
  const renew = async (): Promise<void> => {
    nextReadAt = Infinity;
    const current = await read().catch(ignoreError('The current keys stay in use until the next read'));
    // The ensemble's keys must only be used for its own addresses.
    if (current?.tls && sharesServer(current.servers, access.servers)) tls = current.tls;
    nextReadAt = performance.now() + MIN_READ_INTERVAL_MS;
  };
  return {
    ...access,
    async refresh() {
      if (performance.now() >= nextReadAt) void renew();
      return { tls };
    },
  };
}
