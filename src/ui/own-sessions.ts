/** Tracks the sessions of this process, to distinguish them from those of other clients. */
import type { ZooKeeperSession } from '../zookeeper/index.js';
import type { UiContext } from './context.js';
import type { ServerContext } from './tab.js';

/** How many ended sessions are remembered. A session list that was read just before one ended still contains it. */
const MAX_ENDED_SESSIONS = 100;

const hasEnded = ({ state }: ZooKeeperSession): boolean => state === 'closed' || state === 'expired';

export function trackSessions({
  connect,
}: Pick<UiContext, 'connect'>): Pick<ServerContext, 'connect' | 'listOwnSessions'> {
  let sessions: ZooKeeperSession[] = [];
  let endedIds: string[] = [];
  const opening = new Set<Promise<unknown>>();
  return {
    connect() {
      const connecting = connect().then((connected) => {
        endedIds = [...endedIds, ...sessions.filter(hasEnded).map(({ id }) => id)].slice(-MAX_ENDED_SESSIONS);
        sessions = [...sessions.filter((session) => !hasEnded(session)), connected.session];
        return connected;
      });
      opening.add(connecting);
      return connecting.finally(() => opening.delete(connecting));
    },
    async listOwnSessions() {
      // The servers list a new session before its client has learned the id.
      await Promise.allSettled(opening);
      return [...endedIds, ...sessions.map(({ id }) => id)];
    },
  };
}
