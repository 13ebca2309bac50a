/** Measures the activity of sessions by comparing two responses of one server to `cons`. Pure. */
import type { ClientConnection } from '../../zookeeper/index.js';

export interface SessionActivity extends ClientConnection {
  /** The number of requests between the two responses, including pings. */
  readonly requests: number;
}

/** Returns the connections of the later response, the busiest first. Connections that ended in between are missing. */
export function measureSessions(
  earlier: readonly ClientConnection[],
  later: readonly ClientConnection[],
): SessionActivity[] {
  // The counters belong to the connection: they start at zero when a session reconnects.
  const keyOf = ({ session, address }: ClientConnection): string => `${session} ${address}`;
  const before = new Map(earlier.map((connection) => [keyOf(connection), connection.received ?? 0]));
  const activities = later.flatMap((connection) => {
    if (connection.received === undefined) return [];
    const increase = connection.received - (before.get(keyOf(connection)) ?? 0);
    // `crst` resets the counters.
    return [{ ...connection, requests: increase < 0 ? connection.received : increase }];
  });
  return activities.sort((a, b) => b.requests - a.requests);
}
