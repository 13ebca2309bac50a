/** Tells the sessions of this process from those of other clients. */
import type { ZooKeeperSession } from '../zookeeper/index.js';
import type { UiContext } from './context.js';
import type { ServerContext } from './tab.js';

/** A list of the servers can be older than the end of a session, so this many ended ones are remembered. */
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
      // The servers know a session before its client does.
      await Promise.allSettled(opening);
      return [...endedIds, ...sessions.map(({ id }) => id)];
    },
  };
}
