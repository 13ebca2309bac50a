/** The feeds for locks, elections and sessions. */
import { loadInspection } from '../../recipes/index.js';
import { reportSessions } from '../../sessions/index.js';
import { checkPath } from '../../zookeeper/index.js';
import { pollOnTreeChange, poll, type FeedContext } from './feed.js';
import { cmd } from '../../runtime/text/suggestion.js';

export const locks = {
  command: (root: string) => cmd`zkd lock ls ${root}`,
  follow(root: string, context: FeedContext) {
    const read = async () => {
      const { reportLocks, buildWaitGraph } = await loadInspection();
      const found = await reportLocks(await context.openLookup(), root);
      return { locks: found, graph: buildWaitGraph(found) };
    };
    return pollOnTreeChange(checkPath(root), read, context);
  },
};

export const leaders = {
  command: (root: string) => cmd`zkd leader ls ${root}`,
  follow(root: string, context: FeedContext) {
    const read = async () => {
      const { reportElections } = await loadInspection();
      return reportElections(await context.openLookup(), root);
    };
    return pollOnTreeChange(checkPath(root), read, context);
  },
};

export const sessions = {
  command: () => cmd`zkd session ls`,
  follow(_: string, { openLookup, signal, listOwnSessions }: FeedContext) {
    const read = async () => {
      const { sessions: allSessions, view } = await reportSessions(await openLookup(), false);
      const ownIds = await listOwnSessions();
      const ephemeralPathsOf = (id: string) => view.ephemerals && (view.ephemerals.get(id) ?? []);
      return allSessions
        .filter(({ id }) => !ownIds.includes(id))
        .map((session) => ({ ...session, paths: ephemeralPathsOf(session.id) }));
    };
    return poll(read, { signal, intervalMs: 1000 });
  },
};
