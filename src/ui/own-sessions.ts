/** Tells the sessions of this process from those of other clients. */
import type { ZooKeeperSession } from '../zookeeper/index.js';
import type { Ground } from './ground.js';
import type { Shared } from './tab.js';

/** A list of the servers can be older than the end of a session, so this many ended ones are remembered. */
const MOST_ENDED = 100;

const hasEnded = ({ state }: ZooKeeperSession): boolean => state === 'closed' || state === 'expired';

export function trackSessions({ connect }: Pick<Ground, 'connect'>): Pick<Shared, 'connect' | 'ownSessions'> {
  let sessions: ZooKeeperSession[] = [];
  let ended: string[] = [];
  const opening = new Set<Promise<unknown>>();
  return {
    connect() {
      const connecting = connect().then((connected) => {
        ended = [...ended, ...sessions.filter(hasEnded).map(({ id }) => id)].slice(-MOST_ENDED);
        sessions = [...sessions.filter((one) => !hasEnded(one)), connected.session];
        return connected;
      });
      opening.add(connecting);
      return connecting.finally(() => opening.delete(connecting));
    },
    async ownSessions() {
      // The servers know a session before its client does.
      await Promise.allSettled(opening);
      return [...ended, ...sessions.map(({ id }) => id)];
    },
  };
}
