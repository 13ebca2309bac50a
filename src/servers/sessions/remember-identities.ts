/** Keeps repeated lookups, such as those of the web UI, from opening a session on each member every time. */
import type { Connection, IdentifiedServer } from '../connection/index.js';

interface Identification {
  readonly servers: readonly IdentifiedServer[];
  /** When the servers were identified, by `performance.now()`. */
  readonly identifiedAt: number;
}

const MAX_AGE_MS = 30_000;
const identifications = new WeakMap<Connection, Identification>();

/** Returns a function that identifies servers, and that reuses what recent sessions of the connection have shown. */
export const rememberIdentities =
  (connection: Connection): Connection['identifyServers'] =>
  async (servers, query) => {
    const last = identifications.get(connection);
    if (last && performance.now() - last.identifiedAt < MAX_AGE_MS)
      return connection.identifyServers(servers, { ...query, earlier: last.servers });
    const identified = await connection.identifyServers(servers, query);
    identifications.set(connection, { servers: identified, identifiedAt: performance.now() });
    return identified;
  };
