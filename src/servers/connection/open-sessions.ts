/** Tracks the sessions of one task, so that all of them can be closed when it ends. */
import type { SessionOptions, ZooKeeperSession } from '../../zookeeper/index.js';
import type { Connection } from './connection.js';

export interface ConnectedSession {
  readonly session: ZooKeeperSession;
  readonly connection: Connection;
}

export class OpenSessions {
  /** Whether any session has connected. Before that, a failure is more likely a user's mistake than an outage. */
  hasConnected = false;
  readonly #sessions = new Map<Promise<ZooKeeperSession>, ZooKeeperSession | undefined>();

  async open(connection: Connection, options: Partial<SessionOptions>): Promise<ConnectedSession> {
    // A task that runs for months opens many sessions. Those that have failed or ended are forgotten.
    for (const [key, session] of this.#sessions)
      if (session?.state === 'closed' || session?.state === 'expired') this.#sessions.delete(key);
    const opening = connection.open(options);
    this.#sessions.set(opening, undefined);
    // The error itself is thrown by the `await` below.
    opening.catch(() => this.#sessions.delete(opening));
    const session = await opening;
    this.#sessions.set(opening, session);
    this.hasConnected = true;
    return { session, connection };
  }

  /** Closes all sessions, including those that are still being opened. New sessions can be opened afterwards. */
  async close(): Promise<void> {
    await Promise.allSettled(Array.from(this.#sessions.keys(), async (opening) => (await opening).close()));
  }
}
